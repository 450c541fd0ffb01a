/// Cluster API's Machine: one member of the cluster, with references to its bootstrap configuration and its
/// infrastructure.
public struct Machine: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "machine.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.cluster, version: "v1beta2", kind: "Machine", plural: "machines", shortNames: ["ma"],
        categories: ["cluster-api"],
        schema: .object(
            "A host of a cluster in Cluster API.", required: ["spec"],
            [
                "spec": .machineSpec,
                "status": .object(
                    "The observed state of the machine.",
                    [
                        "conditions": .conditions,
                        "initialization": .object(
                            "The milestones of provisioning that have been reached.",
                            [
                                "infrastructureProvisioned": .boolean(
                                    "Whether the host has been claimed and its agent is working."),
                                "bootstrapDataSecretCreated": .boolean("Whether the bootstrap Secret exists."),
                            ]),
                        "nodeRef": .object("The Node.", ["name": .string("Its name.")]),
                        "nodeInfo": .anyObject("The system information that the Node reports."),
                        "lastUpdated": .time("When the phase last changed."),
                        "addresses": .array("The addresses of the machine.", of: .anyObject("An address.")),
                        "failureDomain": .string("The failure domain."),
                        "phase": .string(
                            "A summary of the state.",
                            oneOf: [
                                "Pending", "Provisioning", "Provisioned", "Running", "Updating", "Deleting", "Deleted",
                                "Failed", "Unknown",
                            ]),
                        "certificatesExpiryDate": .time("When the first of the machine's certificates expires."),
                        "deletion": .anyObject("When each step of the deletion began."),
                        "observedGeneration": .integer("The latest generation that the controller has observed."),
                    ]),
            ]),
        columns: [
            .init("Cluster", .field(["spec", "clusterName"]), "The cluster."),
            .init("Node", .field(["status", "nodeRef", "name"]), "The node."),
            .init("Ready", .condition("Ready"), "Whether the machine is ready."),
            .init("Up-to-date", .condition("UpToDate"), "Whether the machine is up to date."),
            .init("Phase", .field(["status", "phase"]), "A summary of the state."),
            .init("Version", .field(["spec", "version"]), "The Kubernetes version."),
            .age,
        ])

    public enum Phase: String, Sendable {
        case pending = "Pending"
        case provisioning = "Provisioning"
        case provisioned = "Provisioned"
        case running = "Running"
        case updating = "Updating"
        case deleting = "Deleting"
        case failed = "Failed"
        case unknown = "Unknown"
    }

    public var clusterName: String {
        get { json["spec", "clusterName"]?.stringValue ?? "" }
        set { json["spec", "clusterName"] = .string(newValue) }
    }

    /// The Kubernetes version with a leading `v`, as Cluster API writes it.
    public var version: String? {
        get { json["spec", "version"]?.stringValue }
        set { json["spec", "version"] = newValue.map { .string($0) } }
    }

    public var providerID: String? {
        get { json["spec", "providerID"]?.stringValue }
        set { json["spec", "providerID"] = newValue.map { .string($0) } }
    }

    public var dataSecretName: String? {
        get { json["spec", "bootstrap", "dataSecretName"]?.stringValue }
        set { json["spec", "bootstrap", "dataSecretName"] = newValue.map { .string($0) } }
    }

    public var nodeName: String? {
        get { json["status", "nodeRef", "name"]?.stringValue }
        set { json["status", "nodeRef"] = newValue.map { ["name": .string($0)] } }
    }

    public var phase: Phase {
        get { json["status", "phase"]?.stringValue.flatMap(Phase.init) ?? .pending }
        set { json["status", "phase"] = .string(newValue.rawValue) }
    }

    public var isControlPlane: Bool { label(WellKnown.controlPlane) != nil }
}

extension Schema {
    static let machineSpec = Schema.object(
        "The desired state of the machine.", required: ["clusterName", "bootstrap", "infrastructureRef"],
        [
            "clusterName": .name("The name of the Cluster.").immutable,
            "bootstrap": .object(
                "How the machine is bootstrapped.",
                [
                    "configRef": .contractReference("The bootstrap configuration."),
                    "dataSecretName": .string("The Secret that contains the bootstrap data."),
                ]),
            "infrastructureRef": .contractReference("The HostMachine."),
            "version": .string("The Kubernetes version."),
            "providerID": .string("The provider's unique ID of the machine."),
            "failureDomain": .string("The failure domain."),
            "minReadySeconds": .integer(
                "How long a node must be ready before the machine counts as available, in seconds."),
            "readinessGates": .array(
                "Additional conditions that determine whether the machine is ready.", of: .anyObject("A gate.")),
            "deletion": .object(
                "The time limits for the steps of a deletion.",
                [
                    "nodeDrainTimeoutSeconds": .integer("The time limit for draining the node; 0 means no limit."),
                    "nodeVolumeDetachTimeoutSeconds": .integer(
                        "The time limit for detaching volumes; 0 means no limit."),
                    "nodeDeletionTimeoutSeconds": .integer("The time limit for deleting the Node; 0 means no limit."),
                ]),
            "taints": .array("The taints of the node.", of: .anyObject("A taint.")),
        ])

    static let machineTemplate = Schema.object(
        "The template for new machines.",
        ["metadata": .anyObject("Labels and annotations."), "spec": .machineSpec])
}
