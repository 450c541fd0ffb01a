/// Cluster API's MachineHealthCheck: when a machine counts as failed and has to be replaced.
public struct MachineHealthCheck: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired behaviour of the health check.", .required)
        public let clusterName = Machine.fields.clusterName
        public let selector = MachineSet.fields.selector
        private let checks = FieldSchema("spec.checks", "The conditions under which a machine counts as failed.")
        public let nodeStartupTimeoutSeconds = Field<Int>(
            "spec.checks.nodeStartupTimeoutSeconds", "How long a node may take to appear, in seconds.", ifAbsent: 1200)
        public let unhealthyNodeConditions = Field<[Rule]>(
            "spec.checks.unhealthyNodeConditions", "The node conditions that mark a machine as failed.", .extensible)
        public let unhealthyMachineConditions = Field<[Rule]>(
            "spec.checks.unhealthyMachineConditions", "The machine conditions that mark a machine as failed.",
            .extensible)
        private let remediation = FieldSchema(
            "spec.remediation", schema: UpstreamSchemas.healthCheckRemediation, .extensible)

        private let status = FieldSchema("status", "The observed state of the machines.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        public let expectedMachines = Field<Int>("status.expectedMachines", "The number of machines that are checked.")
        public let currentHealthy = Field<Int>("status.currentHealthy", "The number of healthy machines.")
        public let remediationsAllowed = Field<Int>(
            "status.remediationsAllowed", "The number of machines that may be replaced at the same time.")
        public let targets = Field<[String]>("status.targets", "The names of the machines that are checked.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "MachineHealthCheck", plural: "machinehealthchecks",
        shortNames: ["mhc", "mhcs"], categories: ["cluster-api"],
        schema: schema("Determines when a machine counts as failed and is replaced."),
        columns: [
            .init("Cluster", field: fields.clusterName),
            .init("Expected", field: fields.expectedMachines),
            .init("Healthy", field: fields.currentHealthy),
            .age,
        ])

    /// A condition that marks a machine as failed once it has lasted long enough.
    public struct Rule: NestedObject {
        public final class Fields: Sendable {
            public let type = Field<String>("type", "The condition's type.")
            public let status = Field<Condition.Status?>("status", "The condition's status.")
            public let timeoutSeconds = Field<Int>(
                "timeoutSeconds", "How long the condition must have that status, in seconds.", ifAbsent: 300)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }
}
