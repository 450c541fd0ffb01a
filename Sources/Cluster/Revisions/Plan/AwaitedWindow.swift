public import CorbelAPI

/// The maintenance window that an update waits for before it takes a host down, or changes a setting.
public struct AwaitedWindow: Sendable, Hashable {
    public let opensAt: Timestamp
    /// A sentence that says when the window opens, in its own time zone.
    public let text: String

    /// Creates the window; `nil` if a host may go down now.
    ///
    /// - Parameters:
    ///   - impact: The highest impact of the update on a host.
    ///   - changesSettings: Whether the update changes settings. That waits for a window whatever its impact.
    ///   - updates: The updates of the cluster. They show how long a host is unavailable, which must fit into
    ///     the window.
    public init?(
        before impact: Impact, changesSettings: Bool = false, in cluster: EdgeCluster, after updates: [ClusterUpdate],
        now: Timestamp
    ) {
        guard impact.interruptsHosts || changesSettings, let windows = cluster.maintenanceWindows else { return nil }
        let downtime = StepDurations(observedIn: updates).maximumDowntime(for: impact)
        opensAt = windows.opening(at: now, lasting: downtime)
        guard opensAt > now else { return nil }
        text =
            "hosts are updated only while a maintenance window is open; the next one opens on "
            + windows.text(of: opensAt)
    }
}
