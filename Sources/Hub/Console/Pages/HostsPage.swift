import CorbelAPI
import HTML

/// All hosts that the user may see; those that need attention come first.
struct HostsPage: Page {
    /// The maximum number of hosts listed; a search finds the others.
    private static let limit = 500

    let title = "Hosts"
    let section: Section? = .hosts
    private let isEmpty: Bool
    private let found: [EdgeHost]
    private let query: PageQuery
    private let now: Timestamp

    init(_ hosts: [EdgeHost], query: PageQuery, now: Timestamp) {
        isEmpty = hosts.isEmpty
        self.query = query
        self.now = now
        found = hosts.filter { query.search.isEmpty || "\($0.name) \($0.consumerCluster ?? "")".contains(query.search) }
            .map { (host: $0, tone: DisplayStatus($0).tone, key: $0.key) }.sorted {
                ($0.tone, $0.key) < ($1.tone, $1.key)
            }
            .map(\.host)
    }

    var content: HTML {
        HTML("h1") { "Hosts" }
        if isEmpty {
            HTML("p") {
                "No hosts have registered yet. Create a token with "
                HTML("code") { "corbel token create" }
                ", then start the agent with it on a machine."
            }
        } else {
            HTML.search(query, "Find a host")
            if found.isEmpty {
                HTML("p") { "No host or cluster has “\(query.search)” in its name." }
            } else {
                HostTable(hosts: Array(found.prefix(Self.limit)), now: now, showsCluster: true).table
            }
            if found.count > Self.limit {
                HTML("p") { "Showing \(Self.limit) of \(found.count). Use the search to find the others." }
            }
        }
    }
}
