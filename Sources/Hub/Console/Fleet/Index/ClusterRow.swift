import CorbelAPI
import Reports
import WebUI

/// What lists show of an EdgeCluster, together with what its hosts and updates say about it.
struct ClusterRow: Sendable {
    /// A version of a ClusterProfile that a cluster's spec names.
    struct Profile: Sendable, Hashable {
        let name: String
        let version: String
    }

    let namespace: String
    let name: String
    let labels: [String: String]
    let profiles: [Profile]
    let revertedEdits: [RevertedEdit]
    let phase: EdgeCluster.Phase
    let health: HealthStatus.Level
    /// The running version, without a leading `v`.
    let kubernetesVersion: String?
    let readyHosts: Int
    let desiredHosts: Int
    /// The names of the hosts that have a Machine, which excludes standby spares.
    let members: [String]

    private(set) var site = SiteConnectivity.notPivoted
    private(set) var status = DisplayStatus(.neutral, "Unknown")
    /// The update that is under way, or else the one that is next; `nil` if all have ended.
    private(set) var pendingUpdate: UpdateRow?
    /// The number of members that send no heartbeats.
    private(set) var unreachableHosts = 0

    private let facts: ClusterFacts
    private let report: SiteConnectivity.Report
    private let openUpdates: [String]
    private let desiredUpdate: String?

    /// Creates a row that knows nothing of hosts and updates until ``join(hosts:updates:)`` is called.
    init(_ cluster: EdgeCluster) {
        namespace = cluster.namespace
        name = cluster.name
        labels = cluster.labels
        profiles = cluster.profiles.map { Profile(name: $0.name, version: $0.version) }
        revertedEdits = cluster.revertedEdits
        phase = cluster.phase
        health = cluster.health?.level ?? .unknown
        kubernetesVersion = cluster.kubernetesVersion.map { $0.hasPrefix("v") ? String($0.dropFirst()) : $0 }
        readyHosts = cluster.readyHosts
        desiredHosts = cluster.desiredHosts
        members = cluster.members
        facts = ClusterFacts(cluster)
        report = SiteConnectivity.Report(cluster)
        openUpdates = cluster.openUpdates
        desiredUpdate = cluster.desiredUpdateKey?.name
    }

    /// The path of the cluster's page.
    var path: String { ConsolePath.cluster(namespace, name) }

    /// Whether the cluster runs the revision that its spec asks for, or none yet.
    var isUpToDate: Bool { desiredUpdate == nil }

    /// Sets what depends on the hosts and the updates of the cluster's project, which are given by name.
    mutating func join(hosts: SortedRows<HostRow>, updates: [String: UpdateRow]) {
        let own = members.compactMap { hosts[$0] }.filter { $0.cluster == name }
        let heartbeats = own.map {
            SiteConnectivity.Member(name: $0.name, isReachable: $0.isReachable, since: $0.reachabilitySince)
        }
        let desired = desiredUpdate.flatMap { updates[$0] }
        let open = (openUpdates.compactMap { updates[$0] } + [desired].compactMap(\.self)).filter { !$0.isFinal }
        site = SiteConnectivity(report, members: heartbeats)
        status = facts.status(site: site, desiredUpdate: desired)
        // A halted update stays open until its successor starts, and the successor is what the user has to look at.
        pendingUpdate = open.first { $0.phase == .progressing || $0.phase == .paused } ?? open.last
        unreachableHosts = own.count { $0.isReachable != true }
    }
}
