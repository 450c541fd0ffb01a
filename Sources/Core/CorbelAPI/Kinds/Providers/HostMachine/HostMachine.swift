/// Corbel's infrastructure provider (Cluster API's InfraMachine contract): a claimed host, and the instructions for
/// its agent.
///
/// Reconcilers write `spec` and the agent writes `status`; they communicate only through this resource. An agent acts
/// only on the HostMachine with the name of its own host in `spec.hostName`.
public struct HostMachine: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the host and its current task.", .required)
        public let clusterName = Field<String>(
            "spec.clusterName", "The name of the Cluster.", .dnsLabel, .required, .immutable)
        public let hostName = Field<String>(
            "spec.hostName", "The name of the EdgeHost.", .dnsLabel, .required, .immutable)
        public let role = Field<HostPool.Role>(
            "spec.role", "The role of the host.", ifAbsent: .worker, .required, .immutable)
        public let providerID = Field<String?>("spec.providerID", "`corbel://` followed by the host's name.")
        public let desired = Field<HostState?>("spec.desired", "What the host runs when it has no task left.")
        public let task = Field<HostTask?>("spec.task", "The current task of the host.")
        public let disruptions = Field<[DisruptionRequest]>(
            "spec.disruptions", "The requests to take the host down.", .extensible, .omitEmpty, .count(0...16),
            .needs(.disruptionRequests))
        public let shutdown = Field<SiteShutdown?>(
            "spec.shutdown", "The last shutdown of the site.", .extensible, .needs(.disruptionRequests))

        private let status = FieldSchema("status", "The state that the agent reports.")
        private let conditions = FieldSchema.conditions
        private let observedGeneration = FieldSchema.observedGeneration
        private let initialization = FieldSchema.initialization
        public let isProvisioned = Field<Bool>(
            "status.initialization.provisioned", "Whether the host is ready to be bootstrapped.")
        public let isReady = Field<Bool>("status.ready", "Whether the host is ready.")
        public let addresses = Field<[MachineAddress]>(
            "status.addresses", "The addresses of the host.", .count(0...100), .omitEmpty)
        public let running = Field<HostState?>("status.running", "What the host runs.")
        public let slots = Field<SlotStatus?>("status.slots", "The OS slots.")
        public let taskStatus = Field<HostTaskStatus?>("status.task", "The progress of the current task.")
        public let failedImages = Field<[String]>(
            "status.failedImages",
            "The digests of images that failed on this host. They are retried only at an operator's request.", .set,
            .count(0...10_000))
        public let imageAtHub = Field<String?>(
            "status.imageAtHub", "The digest of the OS image with which the host has last reached the hub by itself.")
        public let stageFailure = Field<String?>(
            "status.stageFailure", "Why a stage of this boot, or the last run of `reconcile`, has failed.")
        public let hardwareFaults = Field<[String]>(
            "status.hardwareFaults", "Failing disks, ports of bonds without a link, and a failed boot loader update.",
            .omitEmpty,
            .count(0...16))
        public let failingComponents = EdgeHost.fields.failingComponents
        public let datastore = Field<DatastoreStatus?>(
            "status.datastore", "The host's member of the datastore.", .extensible)
        public let apiServer = Field<APIServerAddress?>(
            "status.apiServer", "The API server on a control-plane host.", .extensible)
        public let certificates = Field<HostCertificates?>(
            "status.certificates", "The Kubernetes certificate on the host that expires first.")
        public let resources = Field<ResourceUsage>(
            "status.resources", "The usage in steps of ten per cent; of CPU and memory, over five minutes.",
            .omitEmpty)
        public let clock = Field<ClockStatus?>(
            "status.clock", "How the host's clock compares with those of the hub and the control plane.", .extensible)
        public let content = Field<ContentStatus?>(
            "status.content", "What a control-plane host keeps for its site.", .extensible)
        public let updateHold = Field<UpdateHold?>(
            "status.updateHold", "The hold on updates that was set in the host's local UI.", .extensible)
        public let requestedDisruption = Field<DisruptionRequest?>(
            "status.requestedDisruption", "The last restart or power-off that a user has asked the agent for.",
            .extensible)
        public let shutdownStatus = Field<SiteShutdown?>(
            "status.shutdown", "The last shutdown of the site that the host has taken part in.", .extensible)
        public let isRebooting = Field<Bool>(
            "status.rebooting", "Whether the host is going down at a user's request.", .omitEmpty)
        public let epoch = Field<Int?>("status.epoch", "The highest epoch that the agent has seen.")
        public let leaseTransitions = Field<Int>(
            "status.leaseTransitions", "The highest number of lease transitions that the agent has seen in that epoch.")
        public let bootID = Field<String?>("status.bootID", "An ID that changes with every boot.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let finalizer = "hostmachine.infrastructure.cluster.x-k8s.io"

    public static let definition = ResourceDefinition(
        group: APIGroup.infrastructure, version: "v1beta1", kind: "HostMachine", plural: "hostmachines",
        shortNames: ["hm"], categories: ["cluster-api"],
        schema: schema(
            "The tasks of a host and the state that its agent reports, managed by Corbel's infrastructure provider "
                + "for Cluster API."),
        columns: [
            .init("Host", field: fields.hostName),
            .init("Role", field: fields.role),
            .init("Ready", .condition(.ready), "Whether the host is ready."),
            .init("Slot", field: SlotStatus.fields.booted, in: fields.slots),
            .init("OS", field: HostState.fields.osVersion, in: fields.running),
            .init("Kubernetes", field: HostState.fields.kubernetesVersion, in: fields.running),
            .init("Task", field: HostTaskStatus.fields.phase, in: fields.taskStatus),
            .age,
        ], selectableFields: [fields.hostName.path])

    /// The host's member of the datastore; `nil` for a worker, and until the member has started.
    public var datastoreMember: DatastoreStatus? { self.datastore.flatMap { $0.id.isEmpty ? nil : $0 } }

    /// The host's address within its site.
    public var address: String? { self.addresses.first { $0.type == MachineAddress.internalIP }?.address }
}
