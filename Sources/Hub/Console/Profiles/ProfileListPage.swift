import CorbelAPI
import HTML
import WebUI

/// The profiles by name, each with its versions and the number of clusters that use them.
struct ProfileListPage: Page {
    private struct Row: Sendable {
        let newest: ClusterProfile
        /// Newest first.
        let versions: [(profile: ClusterProfile, clusters: Int)]

        var clusters: Int { versions.reduce(0) { $0 + $1.clusters } }
    }

    private static let versionLimit = 5

    private let rows: [Row]
    private let query: PageQuery
    private let total: Int
    private let mayCreate: Bool
    private let showsProjects: Bool

    init(_ context: PageContext) async throws {
        let profiles = try await context.profiles(in: context.project)
        let usage = ProfileUsage(try await context.clusters(in: context.project))
        let (search, type) = (context.query.search.lowercased(), context.query["type"])
        let groups = Dictionary(grouping: profiles) { "\($0.profileName) \($0.namespace)" }.sorted { $0.key < $1.key }
        rows = groups.compactMap { group -> Row? in
            let versions = group.value.newestFirst { $0.version }
            guard let newest = versions.first, type == nil || newest.type?.rawValue == type,
                search.isEmpty || "\(newest.profileName) \(newest.summary ?? "")".lowercased().contains(search)
            else { return nil }
            return Row(newest: newest, versions: versions.map { (profile: $0, clusters: usage[$0]) })
        }
        query = context.query
        total = profiles.count
        showsProjects = context.selectedProjects.count > 1
        mayCreate = await !context.projects(allowing: "create", ClusterProfile.self).isEmpty
    }

    var title: String { "Profiles" }
    var section: Section? { .profiles }
    var subtitle: String { "The stacks of layers from which clusters are built." }
    var actions: HTML { total > 0 ? creation : HTML() }

    var content: HTML {
        guard total > 0 else {
            let text =
                mayCreate
                ? "Upload a bundle with profiles and their packs, import a profile, or build one from packs."
                : "Ask an administrator of the project to add one."
            return HTML.emptyState("No profiles yet", text, icon: .layers) {
                if mayCreate { HTML([HTML.button("Upload a bundle", link: ConsolePath.bundleUpload), creation]) }
            }
        }
        let types = ClusterProfile.ProfileType.allCases.map { Choice($0.rawValue) }
        let limit = "Only the first \(PageContext.profileLimit) versions were read. Choose a project to see others."
        let empty = HTML.emptyState("No profile matches", "Change the search or the filter.")
        return HTML([
            HTML.filterBar(query, search: "Search profiles") { HTML.filter(query, "type", "Type", types) },
            total < PageContext.profileLimit ? HTML() : HTML.notice(limit, .warning),
            HTML.table(rows, query: query, empty: empty, columns: columns),
        ])
    }

    @HTMLBuilder private var creation: HTML {
        if mayCreate {
            HTML.button("Import", link: "/profiles/import", icon: .upload)
            HTML.button("New profile", link: "/profiles/new", style: .primary, icon: .plus)
        }
    }

    private var columns: [TableColumn<Row>] {
        let name = TableColumn<Row>(
            "Name", sortedBy: { $0.newest.profileName },
            cell: { row in
                HTML.link(ConsolePath.profile(row.newest), row.newest.profileName)
                HTML.detail(String((row.newest.summary ?? "").prefix(120)))
            })
        let project = TableColumn<Row>(
            "Project", sortedBy: { $0.newest.namespace },
            cell: { row in
                TenantName.shortName(row.newest.namespace)
            })
        let type = TableColumn<Row>("Type") { row in row.newest.type?.rawValue ?? "" }
        let versions = TableColumn<Row>("Versions") { row in Self.links(to: row) }
        let clusters = TableColumn<Row>(
            "Clusters", sortedBy: { $0.clusters }, isTrailing: true, cell: { "\($0.clusters)" })
        return (showsProjects ? [name, project] : [name]) + [type, versions, clusters]
    }

    private static func links(to row: Row) -> HTML {
        var links = row.versions.prefix(versionLimit).map { profile, clusters in
            let note = profile.isDeleting ? " (deleting)" : clusters > 0 ? " (\(clusters) in use)" : ""
            return HTML("span") { HTML([HTML.link(ConsolePath.profile(profile), profile.version), HTML.muted(note)]) }
        }
        let more = row.versions.count - links.count
        if more > 0 { links.append(HTML.link(ConsolePath.profile(row.newest) + "/versions", "\(more) more")) }
        return HTML.row { HTML(links) }
    }
}
