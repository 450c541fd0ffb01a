import CorbelAPI

/// The thresholds beyond which a host counts as unhealthy.
public enum HealthThresholds {
    /// The time without contact after which a host counts as unreachable.
    public static let unreachableAfter = Defaults.heartbeatTimeout
    /// CPU and memory usage, in per cent. Hosts report all usage in steps of ten.
    public static let busy = 90
    /// Disk usage, in per cent. Between these two, at 85, the kubelet starts to remove unused images and to evict pods.
    public static let diskFilling = 80
    public static let diskFull = 90
}
