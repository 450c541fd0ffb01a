import ClusterControllers
public import ControlLoop
public import CorbelAPI

/// Marks the health of an unreachable site as unknown, and that of a site without an API server as Red. The site's last
/// report is kept, but no longer shown as current.
public struct SiteReachability {
    private let hosts: [EdgeHost]
    private let outage: SiteOutage

    public init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        outage = SiteOutage(of: cluster, in: snapshot)
        let members = Set(cluster.members)
        hosts = snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .filter { members.contains($0.name) }
    }

    /// Whether every member is unreachable. A host without the condition Reachable has never sent a heartbeat, and is
    /// ignored.
    private var isUnreachable: Bool {
        let known = hosts.compactMap { $0.condition(.reachable) }
        return !known.isEmpty && known.allSatisfy { $0.status != .isTrue }
    }

    /// Sets `status.health` of a cluster that its site owns: the site's report or, while the site is unreachable,
    /// Unknown with that report in `reportedHealth`.
    public func adjustHealth(of cluster: inout EdgeCluster) {
        guard cluster.owner == .site, let report = cluster.lastKnownHealth else { return }
        if outage.isDown {
            cluster.health = outage.health
            cluster.reportedHealth = report
            return
        }
        // The last report of a shutdown comes minutes before the heartbeats are overdue.
        guard isUnreachable || cluster.shutdown?.stage == .controlPlane else {
            cluster.health = report
            return
        }
        let message = "all hosts are unreachable: \(hosts.map(\.name).joined(separator: ", "))"
        var findings = [HealthStatus.Finding(level: .unknown, reason: .siteUnreachable, message: message)]
        if let shutdown = cluster.shutdown, shutdown.stage != .starting {
            findings[0].message =
                "the site was shut down at \(shutdown.startedAt.rfc3339), "
                + "and is due back by \(shutdown.returnBy.rfc3339)"
        }
        cluster.health = HealthStatus(level: .unknown, findings: findings)
        cluster.reportedHealth = report
        cluster.lastHeartbeatTime = hosts.compactMap { $0.lastHeartbeatTime }.max()
    }
}
