import CorbelAPI
import HTML
import Operations
import WebUI

/// Searches the fleet for hardware, and for the versions of packages and container images.
enum InventoryPage {
    static let routes = [Route.page(Section.inventory.path, page)]

    /// The most clusters that a row names.
    private static let linkLimit = 20

    private static func page(_ context: PageContext) async throws -> any Page {
        let text = context.query.search
        var results = HTML.emptyState(
            "Search the fleet",
            "Enter a package with its version, such as `openssl 3.0.15`, a container image, or a model, a firmware "
                + "version, a serial number or a MAC address.")
        if text.count >= 2 { results = try await HTML([software(text, context), hardware(text, context)]) }
        return BasicPage(
            "Inventory", section: .inventory, subtitle: "What sites have last reported, also if they are offline now."
        ) {
            HTML([.filterBar(context.query, search: "Search software and hardware"), results])
        }
    }

    private static func software(_ text: String, _ context: PageContext) async throws -> HTML {
        var (rows, unlisted, isTruncated) = ([[HTML]](), [String](), false)
        for project in context.selectedProjects where await context.may("list", ClusterRevision.self, in: project) {
            let results = try await SoftwareMatch.search(text, in: project, at: PageContext.baseURL, over: context.http)
            (unlisted, isTruncated) = (unlisted + results.unlisted, isTruncated || results.isTruncated)
            rows += results.matches.map { match in
                [.code(match.name), HTML(text: match.source), links(to: match.clusters, in: project, limit: linkLimit)]
            }
        }
        return .card("Software", subtitle: "The packages of OS images, and the container images of layers.") {
            rows.isEmpty
                ? HTML.paragraph("No cluster has this in its images or layers. Other pods are not searched.")
                : HTML.table(["Name and version", "Part of", "Clusters"], rows)
            if isTruncated { HTML.notice("There are more matches. Add a word to the search.", .warning) }
            if !unlisted.isEmpty {
                let names = unlisted.prefix(linkLimit).joined(separator: ", ")
                HTML.notice(
                    "An image of these clusters has no list of packages, and was not searched: \(names).", .warning)
            }
        }
    }

    static func links(to clusters: [String], in project: String, limit: Int) -> HTML {
        let links = clusters.prefix(limit).map { HTML.link(ConsolePath.cluster(project, $0), $0) }
        let more = clusters.count > limit ? "and \(clusters.count - limit) more" : ""
        return .row { HTML(links + [.muted(more)]) }
    }

    private static func hardware(_ text: String, _ context: PageContext) async throws -> HTML {
        let hosts = try await context.hosts(in: context.project).filter { $0.hardwareTerms.matches(search: text) }
        let words = text.split(separator: " ").map(String.init)
        let columns: [TableColumn<HostRow>] = [
            TableColumn("Host", sortedBy: \.name) { HTML.link($0.path + "/hardware", $0.name) },
            TableColumn("Cluster", sortedBy: { $0.cluster ?? "" }, cell: { HTML.value($0.cluster) }),
            TableColumn("Model", sortedBy: { $0.model ?? "" }, cell: { HTML.value($0.model) }),
            TableColumn("Matches") { row in
                let terms = Set(row.hardwareTerms.split(separator: "\n").map(String.init))
                HTML.tags(
                    Array(terms.filter { term in words.contains { term.matches(search: $0) } }.sorted().prefix(4)))
            },
        ]
        return .card("Hardware") {
            HTML.table(
                hosts, query: context.query, id: \.path, empty: .paragraph("No host has this."), columns: columns)
        }
    }
}
