/// Cluster API's MachinePool: machines whose number is managed outside Cluster API.
///
/// Corbel has none, but `clusterctl describe cluster` lists them, and shows no cluster if the server does not know
/// the kind.
public struct MachinePool: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachinePool", plural: "machinepools", shortNames: ["mp"],
        categories: ["cluster-api"],
        schema: .object(
            "A set of machines in Cluster API that the infrastructure scales. Corbel has none.",
            [
                "spec": .anyObject("The desired state of the machines."),
                "status": .anyObject("The observed state of the machines."),
            ]), columns: [.age], isReadOnly: true)
}
