public import CorbelAPI

/// The time of an event.
public struct HostMoment: Sendable, Hashable {
    /// The time since this boot. All deadlines are measured in it.
    public var uptime: Duration
    /// The wall-clock time, for display only. A host's clock may jump, so no decision depends on it, apart from
    /// ``CertificateCheck/remaining``.
    public var now: Timestamp

    public init(uptime: Duration, now: Timestamp) {
        self.uptime = uptime
        self.now = now
    }
}

/// The result of an action that succeeded.
public struct HostResult: Sendable, Hashable {
    /// The snapshot that the action saved, which becomes the task's `result`.
    public var snapshot: SnapshotResult?
    /// The changes that cannot be undone, as human-readable sentences.
    public var cannotBeUndone: [String]
    /// The certificates after the action, if it may have changed them.
    public var certificates: CertificateCheck?
    /// Whether a joining host has stages that only a boot can run. The action is repeated after the reboot.
    public var needsReboot: Bool

    public init(
        snapshot: SnapshotResult? = nil, cannotBeUndone: [String] = [], certificates: CertificateCheck? = nil,
        needsReboot: Bool = false
    ) {
        self.snapshot = snapshot
        self.cannotBeUndone = cannotBeUndone
        self.certificates = certificates
        self.needsReboot = needsReboot
    }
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
    /// The hub has assigned or withdrawn a standalone task or a repair. A cluster's spec takes precedence.
    case standaloneSpecChanged(HostSpec)
    /// The progress of a long action, in per cent.
    case progressed(HostAction.ID, percent: Int)
    case finished(HostAction.ID, HostResult)
    case failed(HostAction.ID, HostFailure)
    case health(HealthReport)
    case certificates(CertificateCheck)
    /// The requested uptime has been reached.
    case tick
}
