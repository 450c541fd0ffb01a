import CorbelAPI
import Reports

/// All clusters that the user may see, the most urgent first.
struct FleetPage: Page {
    private struct Entry {
        var cluster: EdgeCluster
        var site: SiteContact
        var standing: ClusterStanding
        var hosts: [EdgeHost]
    }

    /// The maximum number of clusters listed; a search finds the others.
    private static let limit = 500

    let title = "Clusters"
    let section: Section? = .clusters
    private let entries: [Entry]
    /// Whether the clusters belong to several projects, which the cards then name.
    private let namesProjects: Bool
    /// The number of hosts that wait for approval.
    private let newHosts: Int
    private let query: PageQuery
    private let now: Timestamp

    /// - Parameter wanted: The updates to desired revisions that are not running yet, by their keys.
    init(
        _ clusters: [EdgeCluster], hosts: [EdgeHost], wanted: [ObjectKey: ClusterUpdate], query: PageQuery,
        now: Timestamp
    ) {
        let members = Dictionary(grouping: hosts) { Membership(namespace: $0.namespace, cluster: $0.consumerCluster) }
        entries = clusters.map { cluster in
            let own = members[Membership(namespace: cluster.namespace, cluster: cluster.name)] ?? []
            let site = SiteContact(cluster, hosts: own)
            let standing = ClusterStanding(cluster, site: site, wanted: cluster.wantedUpdate.flatMap { wanted[$0] })
            return Entry(cluster: cluster, site: site, standing: standing, hosts: own)
        }.sorted { ($0.standing.tone, $0.cluster.key) < ($1.standing.tone, $1.cluster.key) }
        namesProjects = Set(clusters.map(\.namespace)).count > 1
        newHosts = hosts.count { HostStanding($0).tone == .asks }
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
        if !entries.isEmpty || newHosts > 0 { tally }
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
    private var tally: HTML {
        let counts = Dictionary(grouping: entries, by: \.standing.tone).mapValues(\.count)
        let words: [(tone: Tone, one: String, many: String)] = [
            (.bad, "needs attention", "need attention"), (.asks, "waiting for a decision", "waiting for a decision"),
            (.warns, "is degraded", "are degraded"), (.silent, "is unreachable", "are unreachable"),
            (.busy, "is changing", "are changing"), (.good, "is healthy", "are healthy"),
        ]
        return HTML("ul", .class("tally")) {
            for (tone, one, many) in words {
                if let count = counts[tone] { Self.figure(tone, count, count == 1 ? one : many, "#\(tone.rawValue)") }
            }
            if newHosts > 0 {
                let text = newHosts == 1 ? "new host to approve" : "new hosts to approve"
                Self.figure(.asks, newHosts, text, ConsolePath.hosts)
            }
        }
    }

    private static func figure(_ tone: Tone, _ count: Int, _ text: String, _ address: String) -> HTML {
        HTML("li", .class(tone.rawValue)) {
            HTML("a", .href(address)) {
                HTML("strong") { String(count) }
                " \(text)"
            }
        }
    }

    /// A list of clusters for each state.
    private var lists: HTML {
        let groups = Dictionary(grouping: found.prefix(Self.limit), by: \.standing.tone).sorted { $0.key < $1.key }
        return HTML("div") {
            for (tone, group) in groups {
                HTML("ul", .class("clusters \(tone.rawValue)"), Attribute("id", tone.rawValue)) {
                    for entry in group { card(entry) }
                }
            }
        }
    }

    private func card(_ entry: Entry) -> HTML {
        let (cluster, standing) = (entry.cluster, entry.standing)
        let silence = entry.site.silence(now: now).map {
            "\($0). If only its link is down, it keeps running. This information is from its last report."
        }
        let detail = silence ?? standing.detail
        let version = cluster.json["status", "kubernetesVersion"]?.stringValue.map { version in
            "Kubernetes \(version.drop { $0 == "v" })"
        }
        // All hosts of a healthy cluster are ready.
        let ready = standing.tone == .good ? nil : "\(cluster.readyHosts) of \(cluster.desiredHosts) hosts ready"
        return HTML("li", .class("card \(standing.tone.rawValue)")) {
            HTML("h2") {
                HTML.link(ConsolePath.cluster(cluster), cluster.name)
                if namesProjects { HTML("small") { cluster.namespace } }
            }
            HTML.badge(standing.tone, standing.word)
            if !detail.isEmpty { HTML("p", .class("detail")) { detail } }
            HTML("p", .class("facts")) {
                HostSquares(cluster, hosts: entry.hosts, site: entry.site).picture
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
