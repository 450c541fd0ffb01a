/// A request to take a working host down: an element of `HostMachine.spec.disruptions`.
///
/// Its requester stores it, and acts once it is granted. The site's `DisruptionReconciler` does everything in between.
/// A grant and the task that uses it are in the same object, so a task cannot start on a grant that was revoked.
public struct DisruptionRequest: NestedObject {
    public final class Fields: Sendable {
        public let requester = Field<String>(
            "requester", "Identifies the request on its host, such as by the name of an update.", .length(0...300))
        public let host = Field<String>("host", "The name of the host.", .length(0...253))
        public let reason = Field<Reason?>("reason", "Why the host goes down.")
        public let impact = Field<Impact>("impact", "What happens to the host.", ifAbsent: .reboot)
        public let taskID = Field<String?>("task", "The ID of the task that takes the host down.")
        public let bootID = Field<String?>("bootID", "Restart and PowerOff: the boot that ends.", .length(0...100))
        public let expires = Field<Timestamp?>("expires", "Restart and PowerOff: the latest time for the start.")
        public let waivers = Field<[Waiver]>("waivers", "The checks that a user has waived.", .omitEmpty)
        public let phase = Field<Phase>("phase", "The progress of the request.", ifAbsent: .pending)
        public let since = Field<Timestamp?>("since", "When the request entered its phase.")
        public let drainStart = Field<Timestamp?>("drainStart", "When the node was cordoned for the request.")
        public let hasMovedLeader = Field<Bool>(
            "movedLeader", "Whether the host was told to hand over the datastore's leadership.", .omitEmpty)
        public let message = Field<String>(
            "message", "What a user's request waits for, or why a request has failed.", .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    /// Creates a pending request.
    public init(_ reason: Reason, by requester: String, impact: Impact = .reboot, waivers: [Waiver] = []) {
        json = [:]
        self.requester = requester
        self.reason = reason
        self.impact = impact
        self.waivers = waivers
        self.phase = .pending
    }

    /// Creates what an agent stores for a user's restart or power-off.
    ///
    /// - Parameter id: Tells the request from earlier ones.
    public init(_ reason: Reason, id: String, endingBoot bootID: String, expires: Timestamp) {
        self.init(reason, by: Self.userPrefix + id.prefix(64))
        self.bootID = bootID
        self.expires = expires
    }

    /// The start of the `requester` of such a request. No object has such a name.
    public static let userPrefix = "user:"

    /// How long a user's restart or power-off may wait for its turn, unless the user chooses otherwise.
    public static let usualLifetime = Duration.seconds(3600)

    /// What `--force` leaves out, as a sentence.
    public static let forceWarning =
        "Forcing skips the disruption budget, the check of etcd's quorum, holds, storage probes, the handover of "
        + "etcd's leadership and the drain, and interrupts a running task."

    public enum Reason: String, CaseIterable, FieldValue {
        case update = "Update"
        /// The host leaves its pool.
        case removal = "Removal"
        /// The host tries its previous OS image.
        case fallback = "Fallback"
        /// The node gets a `NoExecute` taint of its pool.
        case taint = "Taint"
        case maintenance = "Maintenance"
        case restart = "Restart"
        case powerOff = "PowerOff"
    }

    public enum Waiver: String, CaseIterable, FieldValue {
        /// The only control-plane host may go down.
        case downtime = "Downtime"
        case windows = "Windows"
        case systemPods = "SystemPods"
        /// Holds do not apply, and an unready control-plane host goes down unchecked.
        case repair = "Repair"
    }

    public enum Phase: String, CaseIterable, FieldValue {
        case pending = "Pending"
        /// From here on, the host counts against its pool's budget.
        case admitted = "Admitted"
        case draining = "Draining"
        case drained = "Drained"
        /// The host may go down, or is down.
        case granted = "Granted"
        /// The node stays cordoned until it can run pods again.
        case returning = "Returning"
        /// The request has timed out, and the host has stayed up.
        case failed = "Failed"
    }

    /// Whether the request counts against the budget of the host's pool.
    public var isActive: Bool { self.phase != .pending && self.phase != .failed }

    /// Whether the host's agent has made the request, and carries it out.
    public var endsBoot: Bool { self.reason == .restart || self.reason == .powerOff }

    /// Whether a user has asked for this very host to go down.
    public var isManual: Bool { endsBoot || self.reason == .maintenance }

    /// Whether the host is drained, and stays out of service until a person brings it back.
    public var keepsHostOut: Bool {
        self.phase == .granted && (self.reason == .maintenance || self.reason == .powerOff)
    }

    /// The state in one line, such as `Restart of host-2: Draining: the pod shop/till-0 is terminating`.
    public var summary: String {
        "\(self.reason?.rawValue ?? "Disruption") of \(self.host): \(self.phase.rawValue)"
            + (self.message.isEmpty ? "" : ": \(self.message)")
    }
}

extension HostMachine {
    /// Returns the stored request of a requester.
    public func disruption(of requester: String) -> DisruptionRequest? {
        self.disruptions.first { $0.requester == requester }
    }

    /// The site's copy of what the agent has requested in this boot; `nil` until the site has seen that.
    public var ownDisruption: DisruptionRequest? {
        self.disruptions.first { $0.requester == self.requestedDisruption?.requester && $0.bootID == self.bootID }
    }
}

extension EdgeCluster {
    /// The hosts that may be off without being faulty: they are in maintenance, or a user has shut them down.
    public var excusedHosts: Set<String> {
        Set(self.hostsInMaintenance.keys).union(self.disruptions.filter(\.keepsHostOut).map { $0.host })
    }
}
