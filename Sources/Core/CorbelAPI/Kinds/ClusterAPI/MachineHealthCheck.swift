/// Cluster API's MachineHealthCheck: when a machine counts as failed and has to be replaced.
public struct MachineHealthCheck: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineHealthCheck", plural: "machinehealthchecks",
        shortNames: ["mhc", "mhcs"], categories: ["cluster-api"],
        schema: .object(
            "Determines when a machine counts as failed and is replaced.", required: ["spec"],
            [
                "spec": .object(
                    "The desired behaviour of the health check.", required: ["clusterName", "selector"],
                    [
                        "clusterName": .name("The name of the Cluster.").immutable,
                        "selector": .labelSelector,
                        "checks": .object(
                            "The conditions under which a machine counts as failed.",
                            [
                                "nodeStartupTimeoutSeconds": .integer(
                                    "How long a node may take to appear, in seconds."),
                                "unhealthyNodeConditions": .array(
                                    "The node conditions that mark a machine as failed.", of: .anyObject("A condition.")
                                ),
                                "unhealthyMachineConditions": .array(
                                    "The machine conditions that mark a machine as failed.",
                                    of: .anyObject("A condition.")),
                            ]),
                        "remediation": .anyObject("When failed machines are replaced."),
                    ]),
                "status": .object(
                    "The observed state of the machines.",
                    [
                        "conditions": .conditions,
                        "expectedMachines": .integer("The number of machines that are checked."),
                        "currentHealthy": .integer("The number of healthy machines."),
                        "remediationsAllowed": .integer(
                            "The number of machines that may be replaced at the same time."),
                        "targets": .array("The names of the machines that are checked.", of: Schema(.string)),
                        "observedGeneration": .integer("The latest generation that the controller has observed."),
                    ]),
            ]),
        columns: [
            .init("Cluster", .field(["spec", "clusterName"]), "The cluster."),
            .init(
                "Expected", "integer", .field(["status", "expectedMachines"]),
                "The number of machines that are checked."),
            .init("Healthy", "integer", .field(["status", "currentHealthy"]), "The number of healthy machines."),
            .age,
        ])
}
