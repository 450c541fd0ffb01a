/// A line of a script that cannot be parsed.
public struct ScriptError: Error, Sendable, Hashable, CustomStringConvertible {
    public var line: Int
    public var text: String

    public var description: String {
        """
        line \(line): "\(text)" is not a line of a script. A line is `seed N`, `start bare|running`, \
        `image VERSION BEHAVIOUR [on HOST]`, `until TIME`, `expect SITUATION`, `never SITUATION`, `at TIME EVENT`, \
        `when SITUATION: EVENT` or `TIME after SITUATION: EVENT`. A time is in seconds, such as 90s. A situation is \
        the start of a line of the trace, or several with `, then ` between them. An event is one of: \
        \(Self.events.joined(separator: ", "))
        """
    }

    /// The syntax of the events.
    private static let events = [
        "set VARIABLE VALUE", "approve [downtime|repair]", "window after TIME for TIME",
        "pause", "resume", "abort", "retry",
        "add HOST… to POOL", "remove HOST…", "replace HOST by HOST", "standby HOST… for POOL", "scale POOL to N",
        "max-unavailable POOL to N", "maintain HOST", "unmaintain HOST", "delete", "create", "backup", "restore",
        "restore-cluster", "roll-out", "hold HOST for TIME", "load WORKERS",
        "force-detach", "run NAME by PODS", "budget NAME by PODS", "drift NAME by PODS", "cordon HOST", "uncordon HOST",
        "power-cut HOST for TIME", "lost HOST", "agent-killed HOST", "isolation HOST [from hub|site] for TIME",
        "full-disk HOST for TIME", "slow-disk HOST by FACTOR for TIME", "bit-rot HOST in variables|journal|slot",
        "clock-step HOST|hub by TIME", "hub-killed for TIME", "link-cut [CLUSTER] for TIME",
        "intermittent-links by TIME for TIME", "registry-down for TIME", "compaction", "slow-watches by TIME for TIME",
        "duplicate-watches for TIME", "lossy-network by N% for TIME", "missing-image NAME for TIME",
        "failing STEP on HOST by N|for TIME", "failing-system-pod HOST for TIME", "expiring-certificates HOST for TIME",
    ]
}
