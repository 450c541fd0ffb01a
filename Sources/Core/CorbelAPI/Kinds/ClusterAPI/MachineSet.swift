/// Cluster API's MachineSet: the machines of one template.
public struct MachineSet: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineSet", plural: "machinesets", shortNames: ["ms"],
        categories: ["cluster-api"],
        schema: .object(
            "A set of machines that belongs to a MachineDeployment.", required: ["spec"],
            [
                "spec": .object(
                    "The desired state of the machines.", required: ["clusterName", "selector", "template"],
                    [
                        "clusterName": .name("The name of the Cluster.").immutable,
                        "replicas": .integer("The number of machines.", 0...1000),
                        "selector": .labelSelector,
                        "template": .machineTemplate,
                        "deletion": .object(
                            "Which machines are deleted first.",
                            ["order": .string("The order.", oneOf: ["Random", "Newest", "Oldest"])]),
                        "machineNaming": .anyObject("How machines are named."),
                    ]),
                "status": .replicaStatus("The observed state of the machines."),
            ]), scale: .machines, columns: MachineDeployment.replicaColumns())
}
