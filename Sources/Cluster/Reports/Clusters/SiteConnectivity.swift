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
    /// No host is reachable, because a user has shut the site down.
    case shutDown(since: Timestamp, returnBy: Timestamp)

    /// The maximum number of hosts that a message names.
    private static let maxListedHosts = 3

    /// What a cluster's own status says about its site.
    public struct Report: Sendable {
        fileprivate let isAtSite: Bool
        fileprivate let isUnreachable: Bool
        fileprivate let unreadyHosts: Int
        fileprivate let shutdown: SiteShutdown?

        public init(_ cluster: EdgeCluster) {
            (isAtSite, isUnreachable) = (cluster.isAtSite, cluster.isSiteUnreachable)
            unreadyHosts = max(cluster.hostCount - cluster.readyHosts, 0)
            shutdown = cluster.shutdown
        }
    }

    /// Whether a host sends heartbeats, and since when.
    public struct Member: Sendable {
        public let name: String
        /// `nil` if it is not known.
        public let isReachable: Bool?
        public let since: Timestamp?

        public init(name: String, isReachable: Bool?, since: Timestamp?) {
            (self.name, self.isReachable, self.since) = (name, isReachable, since)
        }

        public init(_ host: EdgeHost) {
            let condition = host.condition(.reachable)
            let isReachable = condition.flatMap { $0.status == .unknown ? nil : $0.status == .isTrue }
            self.init(name: host.name, isReachable: isReachable, since: condition?.lastTransitionTime)
        }
    }

    /// - Parameter hosts: The EdgeHosts of the cluster's namespace.
    public init(_ cluster: EdgeCluster, hosts: [EdgeHost]) {
        // A standby spare says nothing about the site.
        let names = cluster.members
        let members = hosts.filter { $0.consumerCluster == cluster.name && names.contains($0.name) }
        self.init(Report(cluster), members: members.map(Member.init))
    }

    /// - Parameter members: The hosts that the cluster has claimed and that have a Machine.
    public init(_ report: Report, members: [Member]) {
        if !report.isAtSite {
            self = .notPivoted
        } else if report.isUnreachable, let shutdown = report.shutdown, shutdown.stage != .starting {
            self = .shutDown(since: shutdown.startedAt, returnBy: shutdown.returnBy)
        } else if report.isUnreachable {
            self = .unreachable(since: members.filter { $0.isReachable != true }.compactMap(\.since).max())
        } else {
            let lost = members.filter { $0.isReachable == false }.map(\.name)
            self = lost.count > report.unreadyHosts ? .staleReport(unreachableHosts: lost.sorted()) : .reachable
        }
    }

    /// Whether no host of the site is reachable, so that only its last report is known.
    public var isUnreachable: Bool { if case .unreachable = self { true } else { isShutDown } }

    public var isShutDown: Bool { if case .shutDown = self { true } else { false } }

    /// Returns a sentence that says how long the site has been unreachable; `nil` if it is not unreachable.
    public func outageMessage(now: Timestamp) -> String? {
        if case .shutDown(let since, let returnBy) = self {
            return "The site was shut down \(HumanDuration.text(max(now - since, .zero))) ago, and "
                + "\(now < returnBy ? "is" : "was") due back by \(returnBy.rfc3339)"
        }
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
        case .shutDown(let since, _):
            return RecordedWait(
                reason: .siteShutdown, message: "the site is shut down", since: since,
                unblockedBy: "its hosts are switched on, or get power again")
        case .unreachable(let since):
            // While the site is unreachable, the hub writes a single finding that names the hosts.
            let message = cluster.health?.findings.first?.message ?? "no host is reachable"
            return RecordedWait(
                reason: .siteUnreachable, message: message, since: since,
                unblockedBy: "the site has power and reconnects, or a permanently lost site is restored with "
                    + "`corbel cluster restore \(target)`, or abandoned with `corbel cluster force-detach \(target)`"
                    + "; a restore loses all changes since its snapshot, and a force-detach all data")
        }
    }
}

extension EdgeCluster {
    /// Whether the site owns the cluster, and the hub has found all its hosts unreachable.
    public var isSiteUnreachable: Bool {
        isAtSite && (self.health?.findings ?? []).contains { $0.reason == .siteUnreachable }
    }
}
