import APIMachinery
public import CorbelAPI

/// Whether the hub receives heartbeats from a cluster's site.
public enum SiteConnectivity: Sendable, Hashable {
    /// The hub still owns the cluster.
    case notPivoted
    case reachable
    /// More hosts are unreachable than the site's last report accounts for. A site that has lost its quorum cannot
    /// report that.
    case staleReport(unreachableHosts: [String])
    /// No host of the site is reachable. `since` is when the last host became unreachable, if known.
    case unreachable(since: Timestamp?)

    /// The maximum number of hosts that a message names.
    private static let maxListedHosts = 3

    /// - Parameter hosts: The EdgeHosts of the cluster's namespace.
    public init(_ cluster: EdgeCluster, hosts: [EdgeHost]) {
        guard cluster.isAtSite else {
            self = .notPivoted
            return
        }
        // A standby spare says nothing about the site.
        let names = cluster.members
        let members = hosts.filter { $0.consumerCluster == cluster.name && names.contains($0.name) }
        if cluster.isSiteUnreachable {
            let conditions = members.compactMap { $0.condition(.reachable) }.filter { $0.status != .isTrue }
            self = .unreachable(since: conditions.compactMap(\.lastTransitionTime).max())
        } else {
            let lost = members.filter { $0.condition(.reachable)?.status == .isFalse }.map { $0.name }
            let reportedUnready = max(cluster.hostCount - cluster.readyHosts, 0)
            self = lost.count > reportedUnready ? .staleReport(unreachableHosts: lost.sorted()) : .reachable
        }
    }

    /// Whether no host of the site is reachable, so that only its last report is known.
    public var isUnreachable: Bool { if case .unreachable = self { true } else { false } }

    /// Returns a sentence that says how long the site has been unreachable; `nil` if it is not unreachable.
    public func outageMessage(now: Timestamp) -> String? {
        guard case .unreachable(let since) = self else { return nil }
        guard let since else { return "The site is unreachable" }
        return "The site has been unreachable for \(HumanDuration.text(max(now - since, .zero)))"
    }

    /// The message for ``staleReport(unreachableHosts:)``; `nil` in other cases.
    public var staleReportWarning: String? {
        guard case .staleReport(let hosts) = self else { return nil }
        let omitted = hosts.count - Self.maxListedHosts
        let names = hosts.prefix(Self.maxListedHosts).joined(separator: ", ")
        let more = omitted > 0 ? " and \(omitted) more" : ""
        return "no heartbeat from \(names)\(more): the site's last report is out of date"
    }

    /// Returns the wait for the unreachable hosts; `nil` if there is nothing to explain.
    func wait(for cluster: EdgeCluster) -> RecordedWait? {
        let target = "\(cluster.name) -n \(cluster.namespace)"
        switch self {
        case .notPivoted, .reachable: return nil
        case .staleReport:
            return RecordedWait(
                reason: .hostUnreachable, message: staleReportWarning ?? "",
                unblockedBy: "these hosts are reachable again; the site reports only while its API server is "
                    + "available, which `corbel connect \(target) -- kubectl get nodes` shows")
        case .unreachable(let since):
            // While the site is unreachable, the hub writes a single finding that names the hosts.
            let message = cluster.health?.findings.first?.message ?? "no host is reachable"
            return RecordedWait(
                reason: .siteUnreachable, message: message, since: since,
                unblockedBy: "the site's power and link are back, or a permanently lost site is abandoned with "
                    + "`corbel force-detach \(target)`")
        }
    }
}

extension EdgeCluster {
    /// Whether the site owns the cluster, and the hub has found all its hosts unreachable.
    public var isSiteUnreachable: Bool {
        isAtSite && (self.health?.findings ?? []).contains { $0.reason == .siteUnreachable }
    }
}
