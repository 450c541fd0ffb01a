/// Cluster API's MachineDeployment. Corbel uses the strategy `OnDelete`: machines are updated in place, never replaced.
public struct MachineDeployment: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineDeployment", plural: "machinedeployments",
        shortNames: ["md"], categories: ["cluster-api"],
        schema: .object(
            "The machines of a worker pool.", required: ["spec"],
            [
                "spec": .object(
                    "The desired state of the machines.", required: ["clusterName", "selector", "template"],
                    [
                        "clusterName": .name("The name of the Cluster.").immutable,
                        "replicas": .integer("The number of machines.", 0...1000),
                        "selector": .labelSelector,
                        "template": .machineTemplate,
                        "rollout": .anyObject("How changes are rolled out."),
                        "remediation": .anyObject("How failed machines are replaced."),
                        "machineNaming": .anyObject("How machines are named."),
                        "paused": .boolean("Whether the deployment is paused."),
                    ]),
                "status": .replicaStatus("The observed state of the machines."),
            ]), scale: .machines, columns: replicaColumns())

    /// Returns the columns of a kind with machine replicas. `clusterName` is the path of the cluster's name.
    static func replicaColumns(
        clusterName: [String] = ["spec", "clusterName"]
    ) -> [ResourceDefinition.PrinterColumn] {
        [
            .init("Cluster", .field(clusterName), "The cluster."),
            .init("Desired", "integer", .field(["spec", "replicas"]), "The desired number of machines."),
            .init("Current", "integer", .field(["status", "replicas"]), "The current number of machines."),
            .init("Ready", "integer", .field(["status", "readyReplicas"]), "The number of ready machines."),
            .init(
                "Up-to-date", "integer", .field(["status", "upToDateReplicas"]),
                "The number of machines that are up to date."),
            .age,
        ]
    }

    public var replicas: Int {
        get { json["spec", "replicas"]?.intValue ?? 1 }
        set { json["spec", "replicas"] = JSONValue(newValue) }
    }
}

extension Schema {
    static func replicaStatus(_ description: String, with further: [String: Schema] = [:]) -> Schema {
        .object(
            description,
            [
                "conditions": .conditions,
                "selector": .string("The label selector of the machines."),
                "replicas": .integer("The current number of machines."),
                "readyReplicas": .integer("The number of ready machines."),
                "availableReplicas": .integer("The number of available machines."),
                "upToDateReplicas": .integer("The number of machines that are up to date."),
                "versions": .array(
                    "The Kubernetes versions of the machines, oldest first.", of: .anyObject("A version.")),
                "phase": .string("A summary of the state."),
                "observedGeneration": .integer("The latest generation that the controller has observed."),
            ].merging(further) { $1 })
    }
}

extension ResourceDefinition.Scale {
    static let machines = Self(
        specReplicas: ["spec", "replicas"], statusReplicas: ["status", "replicas"], selector: ["status", "selector"])
}
