/// The effect of a change on a running cluster, from least to most disruptive. Resources contain the raw values.
public enum Impact: String, Sendable, Hashable, CaseIterable, Comparable {
    /// The change is recorded; nothing happens.
    case noOp = "NoOp"
    /// Hosts reload their configuration; nothing restarts.
    case configReload = "ConfigReload"
    /// Pods restart, as the strategies of their workloads allow.
    case workloadRollout = "WorkloadRollout"
    /// Components of Kubernetes restart, host by host.
    case serviceRestart = "ServiceRestart"
    /// Hosts are drained and Kubernetes is upgraded, host by host.
    case rollingUpgrade = "RollingUpgrade"
    /// Hosts are drained and rebooted, one after the other.
    case reboot = "Reboot"
    /// Hosts write their other slot, are drained and reboot into it, one after the other.
    case repave = "Repave"

    /// Whether the change is carried out on each host rather than in the cluster as a whole.
    public var touchesHosts: Bool { self != .noOp && self != .workloadRollout }

    /// Whether hosts are unavailable for a while.
    public var interruptsHosts: Bool { self >= .serviceRestart }

    /// The effect, as the end of a sentence.
    var effect: String {
        switch self {
        case .noOp: "nothing happens"
        case .configReload: "hosts reload their configuration, nothing restarts"
        case .workloadRollout: "pods restart"
        case .serviceRestart: "services restart on every host, the control plane first"
        case .rollingUpgrade: "hosts are drained and upgraded one by one"
        case .reboot: "every host reboots, the control plane first"
        case .repave: "every host is repaved, the control plane first"
        }
    }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    public static func < (left: Impact, right: Impact) -> Bool { left.rank < right.rank }
}

/// The reason for a change's impact.
public struct ImpactRule: Sendable, Hashable {
    /// The rule's name in resources and messages, such as `system-uri` or `os:stages.*`.
    public var id: String
    public var impact: Impact
    /// The rule as a sentence: what has changed, and what that does.
    public var text: String

    public init(_ id: String, _ impact: Impact, _ text: String) {
        self.id = id
        self.impact = impact
        self.text = text
    }
}
