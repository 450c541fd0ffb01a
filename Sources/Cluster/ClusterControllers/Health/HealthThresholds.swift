import CorbelAPI

/// The thresholds beyond which a host counts as unhealthy.
public enum HealthThresholds {
    /// The time without contact after which a host counts as unreachable.
    public static let unreachableAfter = Defaults.heartbeatTimeout
}
