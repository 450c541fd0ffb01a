import CorbelAPI
import HTML
import Reports

/// All clusters that the user may see, the most urgent first.
struct FleetPage: Page {
    private struct Entry {
        var cluster: EdgeCluster
        var site: SiteConnectivity
        var status: DisplayStatus
        var hosts: [EdgeHost]
    }

    /// The maximum number of clusters listed; a search finds the others.
    private static let limit = 500

    let title = "Clusters"
    let section: Section? = .clusters
    private let entries: [Entry]
    /// Whether the clusters belong to several projects, which the cards then name.
    private let showsProjects: Bool
    /// The number of hosts that wait for approval.
    private let unapprovedHosts: Int
    private let query: PageQuery
    private let now: Timestamp

    /// - Parameter desiredUpdates: The updates to desired revisions that are not running yet, by their keys.
    init(
        _ clusters: [EdgeCluster], hosts: [EdgeHost], desiredUpdates: [ObjectKey: ClusterUpdate], query: PageQuery,
        now: Timestamp
    ) {
        let members = Dictionary(grouping: hosts) { Membership(namespace: $0.namespace, cluster: $0.consumerCluster) }
        entries = clusters.map { cluster in
            let own = members[Membership(namespace: cluster.namespace, cluster: cluster.name)] ?? []
            let site = SiteConnectivity(cluster, hosts: own)
            let update = cluster.desiredUpdateKey.flatMap { desiredUpdates[$0] }
            let status = DisplayStatus(cluster, site: site, desiredUpdate: update)
            return Entry(cluster: cluster, site: site, status: status, hosts: own)
        }.sorted { ($0.status.tone, $0.cluster.key) < ($1.status.tone, $1.cluster.key) }
        showsProjects = Set(clusters.map(\.namespace)).count > 1
        unapprovedHosts = hosts.count { DisplayStatus($0).tone == .attention }
        self.query = query
        self.now = now
    }

    private struct Membership: Hashable {
        var namespace: String
        var cluster: String?
    }

    private var found: [Entry] {
        guard !query.search.isEmpty else { return entries }
        return entries.filter { "\($0.cluster.name) \($0.cluster.namespace)".contains(query.search) }
    }

    var content: HTML {
        HTML("h1") { "Clusters" }
        if !entries.isEmpty || unapprovedHosts > 0 { stats }
        if entries.isEmpty {
            firstSteps
        } else {
            HTML.search(query, "Find a cluster")
            lists
            if found.isEmpty { HTML("p") { "No cluster has “\(query.search)” in its name." } }
            if found.count > Self.limit {
                HTML("p") { "Showing \(Self.limit) of \(found.count). Use the search to find the others." }
            }
        }
    }

    /// The number of clusters in each state, with links to their lists, and of hosts that wait for approval.
    private var stats: HTML {
        let counts = Dictionary(grouping: entries, by: \.status.tone).mapValues(\.count)
        let labels: [(tone: Tone, one: String, many: String)] = [
            (.danger, "needs attention", "need attention"),
            (.attention, "waiting for a decision", "waiting for a decision"),
            (.warning, "is degraded", "are degraded"), (.neutral, "is unreachable", "are unreachable"),
            (.progress, "is changing", "are changing"), (.success, "is healthy", "are healthy"),
        ]
        return HTML("ul", .class("stats")) {
            for (tone, one, many) in labels {
                if let count = counts[tone] { Self.stat(tone, count, count == 1 ? one : many, "#\(tone.rawValue)") }
            }
            if unapprovedHosts > 0 {
                let text = unapprovedHosts == 1 ? "new host to approve" : "new hosts to approve"
                Self.stat(.attention, unapprovedHosts, text, ConsolePath.hosts)
            }
        }
    }

    private static func stat(_ tone: Tone, _ count: Int, _ text: String, _ url: String) -> HTML {
        HTML("li", .class(tone.rawValue)) {
            HTML("a", .href(url)) {
                HTML("strong") { String(count) }
                " \(text)"
            }
        }
    }

    /// A list of clusters for each state.
    private var lists: HTML {
        let groups = Dictionary(grouping: found.prefix(Self.limit), by: \.status.tone).sorted { $0.key < $1.key }
        return HTML("div") {
            for (tone, group) in groups {
                HTML("ul", .class("clusters \(tone.rawValue)"), Attribute("id", tone.rawValue)) {
                    for entry in group { card(entry) }
                }
            }
        }
    }

    private func card(_ entry: Entry) -> HTML {
        let (cluster, status) = (entry.cluster, entry.status)
        let detail = entry.site.notice(now: now) ?? status.detail
        let version = cluster.kubernetesVersion.map { version in
            "Kubernetes \(version.drop { $0 == "v" })"
        }
        // All hosts of a healthy cluster are ready.
        let ready = status.tone == .success ? nil : EdgeClusterSummary(cluster).readiness
        return HTML("li", .class("card \(status.tone.rawValue)")) {
            HTML("h2") {
                HTML.link(ConsolePath.cluster(cluster), cluster.name)
                if showsProjects { HTML("small") { cluster.namespace } }
            }
            status.badge
            if !detail.isEmpty { HTML("p", .class("detail")) { detail } }
            HTML("p", .class("meta")) {
                HostSquares(cluster, hosts: entry.hosts, site: entry.site).markup
                [ready, version].compactMap(\.self).joined(separator: " · ")
            }
        }
    }

    /// The first steps, shown while there are no clusters.
    private var firstSteps: HTML {
        HTML("section", .class("card")) {
            HTML("h2") { "There are no clusters yet" }
            HTML("ol") {
                HTML("li") {
                    "Create a registration token: "
                    HTML("code") { "corbel token create" }
                }
                HTML("li") { "Start the agent with this token on each machine. The machines appear under Hosts." }
                HTML("li") {
                    "Describe the cluster in a file and apply it: "
                    HTML("code") { "corbel apply -f site.yaml" }
                }
            }
        }
    }
}
