public import CorbelAPI

/// The time of an event.
public struct HostMoment: Sendable, Hashable {
    /// The time since this boot. All deadlines are measured in it.
    public var uptime: Duration
    /// The wall-clock time, for display only: a host's clock may jump, so no decision depends on it. The remaining
    /// life of a certificate, which only that clock can tell, comes with ``CertificateCheck``.
    public var now: Timestamp

    public init(uptime: Duration, now: Timestamp) {
        self.uptime = uptime
        self.now = now
    }
}

/// The facts that the agent finds when it starts.
public struct HostFacts: Sendable, Hashable {
    public var booted: Slot
    /// Changes with every boot.
    public var bootID: String
    public var slots: HostSlots
    public var bootBlocks: BootBlocks
    /// The bytes of the journal; `nil` if there is none.
    public var journal: [UInt8]?
    /// Whether the host has an etcd member.
    public var hasEtcdMember: Bool

    public init(
        booted: Slot, bootID: String, slots: HostSlots, bootBlocks: BootBlocks, journal: [UInt8]?, hasEtcdMember: Bool
    ) {
        self.booted = booted
        self.bootID = bootID
        self.slots = slots
        self.bootBlocks = bootBlocks
        self.journal = journal
        self.hasEtcdMember = hasEtcdMember
    }
}

/// The desired state in the host's HostMachine.
public struct HostSpec: Sendable, Hashable {
    public var task: HostTask?
    public var desired: HostState?
    /// The running state that the agent itself last reported, as a backup of the journal.
    public var reportedRunning: HostState?
    /// Whether the plane knows that the cluster already exists, so that the task `Bootstrap` has nothing to initialise.
    public var clusterHasBegun: Bool
    /// A task, given instead of ``task``, whose type this agent does not know because its issuer runs a newer release.
    public var unknownTask: UnknownTask?

    public struct UnknownTask: Sendable, Hashable {
        public var id: String
        public var type: String

        init?(json: JSONValue) {
            guard let id = json["id"]?.stringValue else { return nil }
            self.id = id
            type = json["type"]?.stringValue ?? ""
        }
    }

    public init(
        task: HostTask? = nil, desired: HostState? = nil, reportedRunning: HostState? = nil,
        clusterHasBegun: Bool = false
    ) {
        self.task = task
        self.desired = desired
        self.reportedRunning = reportedRunning
        self.clusterHasBegun = clusterHasBegun
    }

    public init(_ machine: HostMachine) {
        self.init(
            task: machine.task, desired: machine.desired, reportedRunning: machine.running,
            clusterHasBegun: Self.knowsCluster(machine))
        if task == nil { unknownTask = machine.spec["task"].flatMap(UnknownTask.init(json:)) }
    }

    /// Whether the cluster is known to exist. The site says so in the task. Before the pivot, the only evidence is
    /// this host's own status: it has finished the task, or has refused one like it.
    private static func knowsCluster(_ machine: HostMachine) -> Bool {
        guard let task = machine.task else { return false }
        if task.parameters[HostTask.clusterHasBegun] == "true" { return true }
        guard let said = machine.taskStatus else { return false }
        return said.reason == HostStateMachine.clusterHasBegun || (said.id == task.id && said.phase == .done)
    }
}

/// The result of an action that succeeded.
public struct HostResult: Sendable, Hashable {
    /// The output of the action, such as a snapshot's digest. It becomes the task's result.
    public var value: JSONValue?
    /// The changes that cannot be undone, as human-readable sentences.
    public var cannotBeUndone: [String]
    /// The certificates after the action, if it may have changed them.
    public var certificates: CertificateCheck?

    public init(value: JSONValue? = nil, cannotBeUndone: [String] = [], certificates: CertificateCheck? = nil) {
        self.value = value
        self.cannotBeUndone = cannotBeUndone
        self.certificates = certificates
    }
}

/// Why an action failed.
public struct HostFailure: Error, Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable, CaseIterable {
        case noSpace = "NoSpace"
        case digestMismatch = "DigestMismatch"
        case network = "Network"
        case timeout = "Timeout"
        /// The cluster does not answer: its API server is unreachable, or etcd has no quorum.
        case unavailable = "Unavailable"
        case commandFailed = "CommandFailed"
        case io = "InputOutput"
        /// The request is invalid. Retrying would not help.
        case invalid = "Invalid"
        case notFound = "NotFound"
        /// The action was cancelled.
        case cancelled = "Cancelled"

        var isTransient: Bool {
            switch self {
            case .network, .timeout, .unavailable, .commandFailed, .io, .digestMismatch: true
            case .noSpace, .invalid, .notFound, .cancelled: false
            }
        }

        /// The cause to record for the failure. A network failure may have any origin, so it does not blame the host.
        var cause: HostTaskStatus.Cause {
            switch self {
            case .network, .unavailable, .notFound, .invalid, .cancelled: .cluster
            case .noSpace, .digestMismatch, .timeout, .commandFailed, .io: .host
            }
        }
    }

    public var kind: Kind
    public var message: String
    public var cannotBeUndone: [String]

    public init(_ kind: Kind, _ message: String, cannotBeUndone: [String] = []) {
        self.kind = kind
        self.message = message
        self.cannotBeUndone = cannotBeUndone
    }

    /// Returns the failure of an operation that needs the cluster, such as a join. If the cluster does not answer, a
    /// timeout or a failed command becomes `unavailable`, since the cluster is then to blame, whichever step noticed.
    public func blamingCluster(unlessItAnswers clusterAnswers: Bool) -> HostFailure {
        guard kind == .timeout || kind == .commandFailed, !clusterAnswers else { return self }
        return HostFailure(.unavailable, message, cannotBeUndone: cannotBeUndone)
    }
}

extension HostFailure: CustomStringConvertible {
    public var description: String { message }
}

/// The result of checking the Kubernetes certificates on the host.
public struct CertificateCheck: Sendable, Hashable {
    /// The certificate that expires first.
    public var first: HostCertificates
    /// How long it remains valid by the host's clock; negative if it has expired.
    public var remaining: Duration

    public init(first: HostCertificates, remaining: Duration) {
        self.first = first
        self.remaining = remaining
    }

    public init(first: HostCertificates, now: Timestamp) { self.init(first: first, remaining: first.expires - now) }
}

/// An event that happens to a host.
public enum HostEvent: Sendable, Hashable {
    /// The agent has started. Of all events before this one, only the newest spec is kept.
    case started(HostFacts)
    case specChanged(HostSpec)
    /// The progress of a long action, in per cent.
    case progressed(HostAction.ID, percent: Int)
    case finished(HostAction.ID, HostResult)
    case failed(HostAction.ID, HostFailure)
    case health(HealthReport)
    case certificates(CertificateCheck)
    /// The requested uptime has been reached.
    case tick
}
