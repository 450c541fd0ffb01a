/// The thresholds beyond which a host counts as unhealthy.
public enum HealthThresholds {
    /// The time without contact after which a host counts as unreachable.
    public static let unreachableAfter = Duration.seconds(300)
    /// CPU and memory usage, in per cent. Hosts report all usage in steps of ten.
    public static let busy = 90
    /// Disk usage, in per cent. In between, at 85, kubelet begins to remove unused images and then to evict pods.
    public static let diskFilling = 80
    public static let diskFull = 90
}
