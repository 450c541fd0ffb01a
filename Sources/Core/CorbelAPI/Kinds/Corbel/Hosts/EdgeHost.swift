/// A bare-metal machine that has registered, or that an operator has announced: its identity, its inventory and its
/// health.
///
/// An EdgeHost exists only at the hub. Its name is the host's identity: the common name of the host's certificate
/// is `corbel:host:<namespace>:<name>`.
public struct EdgeHost: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The desired state of the host.")
        public let isApproved = Field<Bool>(
            "spec.approved", "Whether the host is approved to join clusters.", default: false,
            .immediate(because: "it only gives or removes access"))
        public let signingRequestDigest = Field<String?>(
            "spec.signingRequestDigest",
            "The SHA-256 digest of the approved public key in hexadecimal, or the host's pairing code without dashes.",
            .pattern("^[0-9a-f]{\(PairingCode.length),64}$", "\(PairingCode.length) to 64 hexadecimal digits"),
            .immediate(because: "it only gives or removes access"))
        public let consumer = Field<Consumer?>(
            "spec.consumerRef", "The EdgeCluster that has claimed the host.", .extensible,
            .immediate(
                "apiVersion kind name overlayAddress",
                because: "the hub sets it from the pools of that cluster"))
        public let isInMaintenance = Field<Bool>(
            "spec.maintenance",
            "Whether the host is in maintenance. It is drained and then left alone: it joins no cluster, no update "
                + "reaches it, it raises no alert, and it is neither fenced nor replaced.",
            default: false, .immediate(because: "the host is drained within the disruption budget"))
        public let system = Field<HostSystem?>(
            "spec.os",
            "The operating system that the host installs while it is not a member of a cluster. The condition UpToDate "
                + "shows the result.", .rolledOut)
        public let isRevoked = Field<Bool>(
            "spec.revoked", "Whether the host's certificates are refused.", default: false,
            .immediate(because: "it only gives or removes access"))
        public let bmc = Field<BMC?>(
            "spec.bmc", "The BMC, through which a neighbour switches the host on and off.",
            .immediate(
                "address credentialsFrom.name disableCertificateVerification",
                because: "it only gives or removes access"))
        public let site = Field<SiteProperties>(
            "spec.site",
            "The host's proxy, CAs, time servers, DNS and network. Each property replaces that of its cluster and "
                + "of its own user data.",
            .omitEmpty, .rolledOut)

        private let status = FieldSchema("status", "The observed state of the host.")
        private let conditions = FieldSchema.conditions
        public let address = Field<String?>("status.address", "The address of the host within its site.")
        public let agentVersion = Field<String?>("status.agentVersion", "The version of the agent.")
        public let agentCapabilities = Field<[String]>(
            "status.agentCapabilities", "What the agent can do that earlier ones cannot.", .count(0...200),
            .each(.length(0...64)))
        public let agentImage = Field<String?>(
            "status.agentImage", "The digest of the agent image that runs. Absent for the agent of the OS image.",
            .length(0...100))
        public let bootID = Field<String?>("status.bootID", "An ID that changes with every boot.")
        public let os = Field<BootedSystem>("status.os", "The booted operating system.", .extensible, .omitEmpty)
        public let slots = Field<SlotStatus?>("status.slots", "The OS slots.")
        public let assignedTask = Field<HostTask?>(
            "status.assignedTask", "The task that installs `spec.os`, or that repairs the cluster. Set by the hub.")
        public let observedRetries = Field<Int>(
            "status.observedRetries", "The value of `spec.os.retries` when the installation was assigned.")
        public let taskStatus = Field<HostTaskStatus?>("status.task", "The progress of the installation.")
        public let outage = Field<HostOutage?>(
            "status.outage", "Set once a control-plane host has found no working API server for two minutes.",
            .extensible)
        public let updateHold = Field<UpdateHold?>(
            "status.updateHold", "The hold on updates that was set in the host's local UI.", .extensible)
        public let repairStatus = Field<HostTaskStatus?>("status.repair", "The progress of the latest repair.")
        public let restoreRequest = Field<RestoreRequest?>(
            "status.restoreRequest", "The snapshot that the host prepares to start a cluster from. Set by the hub.")
        public let restorePreparation = Field<RestorePreparation?>(
            "status.restorePreparation", "The progress of that preparation.")
        public let isFenced = Field<Bool>(
            "status.fenced",
            "Whether a restore of the host's cluster has yet to reset it. It then ignores its site. Set by the hub.",
            .omitEmpty)
        public let move = Field<MoveState?>(
            "status.move", "The move of the host's cluster: the host tests the other hub, and then follows.",
            .extensible)
        public let siteStatus = Field<SiteStatus>(
            "status.site", "How far `spec.site` has reached the host outside its cluster's updates. Set by the hub.",
            .omitEmpty)
        public let siteReport = Field<SiteReport?>(
            "status.siteReport", "What the host reports about its site properties.", .extensible)
        public let failingComponents = Field<[ComponentFailure]>(
            "status.failingComponents", "The components of the agent that keep failing.", .extensible, .omitEmpty,
            .count(0...ComponentFailure.limit))
        public let inventory = Field<HostInventory>(
            "status.inventory", "The resources of the host.", .extensible, .omitEmpty)
        public let publicKeyDigest = Field<String?>(
            "status.publicKeyDigest", "The SHA-256 digest of the public key that the host registered with.")
        public let certificateExpiry = Field<Timestamp?>(
            "status.certificateExpires", "When the host's certificate expires.")
        public let registrationToken = Field<String?>(
            "status.registrationToken", "The RegistrationToken that the host registered with.")
        public let lastHeartbeatTime = Field<Timestamp?>(
            "status.lastHeartbeatTime",
            "When the hub received the host's last heartbeat. Set only while the host is unreachable.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "EdgeHost", plural: "edgehosts", shortNames: ["eh"],
        categories: ["corbel"], schema: schema("A machine that has registered or has been announced."),
        columns: [
            .init("State", .hostState, "Unapproved, Unregistered, Ready, InUse, Maintenance or Revoked."),
            .init("Reachable", .condition(.reachable), "Whether the host sends heartbeats."),
            .init("Cluster", field: Consumer.fields.name, in: fields.consumer),
            .init("OS", field: BootedSystem.fields.version, in: fields.os),
            .init("Slot", field: BootedSystem.fields.slot, in: fields.os),
            .init(
                "Desired OS", .hostSystem, "The OS image in `spec.os`, and the state of its installation.", wide: true),
            .init("Address", field: fields.address),
            .age,
            .init("Agent", field: fields.agentVersion, wide: true),
            .init("Encryption", field: HostInventory.fields.encryption, in: fields.inventory, wide: true),
            .init("Held Until", field: UpdateHold.fields.until, in: fields.updateHold, wide: true),
            .init("Hold Reason", field: UpdateHold.fields.reason, in: fields.updateHold, wide: true),
        ])

    /// A reference to the EdgeCluster that has claimed a host.
    public struct Consumer: NestedObject {
        public final class Fields: Sendable {
            public let apiVersion = Field<String>("apiVersion", "The API version of the EdgeCluster.")
            public let kind = Field<String>("kind", "Always EdgeCluster.")
            public let name = Field<String?>("name", "The name of the EdgeCluster, which is in the host's namespace.")
            public let overlayAddress = Field<String?>(
                "overlayAddress", "The host's address in the cluster's overlay. Set by the hub.")
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }
    }

    /// The name of the EdgeCluster that has claimed the host.
    public var consumerCluster: String? {
        get { self.consumer?.name }
        set {
            self.consumer = newValue.map { name in
                Consumer {
                    $0.apiVersion = EdgeCluster.definition.groupVersion.description
                    $0.kind = EdgeCluster.definition.kind
                    $0.name = name
                }
            }
        }
    }

    /// The agent that runs on the host; `nil` until it has reported.
    public var agent: AgentRelease? {
        self.agentVersion.map { AgentRelease(version: $0, capabilities: self.agentCapabilities) }
    }

    /// The state of a host.
    public enum State: String, Sendable, Hashable {
        case unapproved = "Unapproved"
        /// Approved and in no cluster, but the machine has not fetched its certificate yet.
        case unregistered = "Unregistered"
        case ready = "Ready"
        case inUse = "InUse"
        case maintenance = "Maintenance"
        case revoked = "Revoked"
    }

    /// The host's state. If several apply, the most restrictive one counts.
    public var state: State {
        if self.isRevoked { return .revoked }
        if !self.isApproved { return .unapproved }
        if self.isInMaintenance { return .maintenance }
        if consumerCluster != nil { return .inUse }
        return hasRegistered ? .ready : .unregistered
    }

    /// Whether the machine has a certificate. A restored hub may know that only from its heartbeats.
    public var hasRegistered: Bool { self.certificateExpiry != nil || isTrue(.reachable) }

    /// `spec.os` and the state of its installation, such as `edge-os:2.1.0 (Downloading)`; `nil` unless it applies.
    public var systemSummary: String? {
        guard let system = self.system, let condition = condition(.upToDate) else { return nil }
        return "\(system.title) (\(condition.reason))"
    }

    /// The annotation with the digest of an installer that the host may pull, to serve it to other machines.
    public static let servedInstallerAnnotation = "corbel.dev/serves-installer"

    /// The prefix of the user names under which hosts authenticate with their certificates.
    public static let userPrefix = "corbel:host:"

    /// Returns the user name under which a host authenticates.
    public static func userName(namespace: String, name: String) -> String { "\(userPrefix)\(namespace):\(name)" }

    /// Returns the key of the host that authenticates under a user name; `nil` if that is not the name of a host.
    public static func key(userName: String) -> ObjectKey? {
        guard userName.hasPrefix(userPrefix) else { return nil }
        let parts = userName.dropFirst(userPrefix.count).split(separator: ":", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, !parts[1].isEmpty else { return nil }
        return Self.key(namespace: String(parts[0]), name: String(parts[1]))
    }
}
