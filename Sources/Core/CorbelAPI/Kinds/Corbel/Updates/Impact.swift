/// The effect of a change on a running cluster, from least to most disruptive.
public enum Impact: String, CaseIterable, Comparable, FieldValue {
    /// The change is recorded; nothing happens.
    case noOp = "NoOp"
    /// Hosts reload their configuration; nothing restarts.
    case configReload = "ConfigReload"
    /// Pods restart, as the strategies of their workloads allow.
    case workloadRollout = "WorkloadRollout"
    /// Corbel's agent is replaced, host by host. A host's connections to the API server break for a moment.
    case agentRestart = "AgentRestart"
    /// Components of Kubernetes restart, host by host.
    case serviceRestart = "ServiceRestart"
    /// Hosts are drained and Kubernetes is upgraded, host by host.
    case rollingUpgrade = "RollingUpgrade"
    /// Hosts are drained and rebooted, one after the other.
    case reboot = "Reboot"
    /// Hosts write their other slot, are drained and reboot into it, one after the other.
    case repave = "Repave"

    /// Whether the change is applied on each host rather than to the cluster as a whole.
    public var touchesHosts: Bool { self != .noOp && self != .workloadRollout }

    /// Whether hosts are unavailable for a while.
    public var interruptsHosts: Bool { self >= .agentRestart }

    private var rank: Int { Self.allCases.firstIndex(of: self) ?? 0 }

    public static func < (left: Impact, right: Impact) -> Bool { left.rank < right.rank }
}
