/// Cluster API's MachinePool: machines whose number is managed outside Cluster API.
///
/// Corbel has none, but `clusterctl describe cluster` lists them, and shows no cluster if the server does not know
/// the kind.
public struct MachinePool: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the machines.", .extensible)
        public let clusterName = Machine.fields.clusterName
        public let replicas = MachineSet.fields.replicas
        public let template = MachineSet.fields.template

        public let replicaStatus = MachineSet.fields.replicaStatus
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachinePool", plural: "machinepools", shortNames: ["mp"],
        categories: ["cluster-api"],
        schema: schema("A set of machines in Cluster API that the infrastructure scales. Corbel has none."),
        columns: [.age], isReadOnly: true)
}
