/// The defaults that more than one module needs. Other defaults are in the declarations of their fields.
public enum Defaults {
    /// How often an agent sends a heartbeat, unless its hub has a short timeout. Many load balancers close a connection
    /// that is idle for a minute.
    public static let heartbeatInterval = Duration.seconds(50)
    /// How long a host may miss heartbeats before it is unreachable. `corbel serve --heartbeat-timeout` overrides it,
    /// so code that needs the time of the last heartbeat reads `lastHeartbeatTime` instead of subtracting this value.
    public static let heartbeatTimeout = Duration.seconds(300)

    /// How long a control-plane host finds no API server ready before it reports an outage, and accepts a repair.
    public static let outageThreshold = Duration.seconds(120)

    /// How long draining a host may take before a rollout halts.
    public static let drainTimeout = Duration.seconds(900)
    /// How long an updated host must be continuously healthy, and how long if it has booted a new OS image.
    public static let settlePeriod = Duration.seconds(10), trialPeriod = Duration.seconds(60)
    /// How long a new agent may take to reach its cluster and the hub. The script `agent-image` enforces it.
    public static let agentStartTimeout = Duration.seconds(180)
    /// How long an updated host may take to become healthy.
    public static let validateTimeout = Duration.seconds(600)
    /// The limit up to which problems outside the host extend ``validateTimeout``.
    public static let validateLimit = Duration.seconds(3600)

    public static let podCIDR = "100.64.0.0/18"
    public static let serviceCIDR = "100.64.64.0/18"
    public static let apiServerPort = 6443
}
