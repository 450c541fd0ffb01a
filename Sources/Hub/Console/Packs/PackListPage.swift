import CorbelAPI
import HTML
import WebUI

/// The catalogue: the stored packs, or what the PackRegistry of `?registry=PROJECT/NAME` offers.
struct PackListPage: Page {
    private let catalogue: PackSearch
    private let registries: [PackRegistry]
    private let registry: PackRegistry?
    private let query: PageQuery
    private let mayUpload: Bool
    private let showsProjects: Bool
    private let now: Timestamp

    init(_ context: PageContext) async throws {
        let (query, visible) = (context.query, Set(context.projects))
        let all = try await context.list(PackRegistry.self, in: context.project)
        let registries = all.filter { visible.contains($0.namespace) }
        let registry = registries.first { Self.value(of: $0) == query["registry"] }
        catalogue = try await PackSearch(in: context.project, registry: registry, search: query.search, context)
        mayUpload = await !context.projects(allowing: "create", Pack.self).isEmpty
        showsProjects = context.selectedProjects.count > 1
        (self.query, self.registries, self.registry, now) = (query, registries, registry, context.now)
    }

    var title: String { "Packs" }
    var section: Section? { .packs }
    var subtitle: String { "What the layers of profiles are built from: OS images, Kubernetes, charts and manifests." }
    var actions: HTML { isEmpty ? HTML() : uploads }

    var content: HTML {
        guard !isEmpty else {
            let text =
                mayUpload
                ? "Upload a Helm chart, or a bundle, which also brings profiles and images."
                : "Ask an administrator of the project to upload one."
            return HTML.emptyState("No packs yet", text, icon: .pack) { uploads }
        }
        let type = query["type"].flatMap { LayerType(rawValue: $0) }
        let rows = catalogue.packs.filter { pack in type == nil || pack.layer == nil || pack.layer == type }
        let empty = HTML.emptyState("No pack matches", "Change the search, the type or the source.")
        return HTML([filters, notice, HTML.table(rows, query: query, empty: empty, columns: columns)])
    }

    private var isEmpty: Bool { catalogue.packs.isEmpty && registries.isEmpty && query.search.isEmpty }

    private static func value(of registry: PackRegistry) -> String { "\(registry.namespace)/\(registry.name)" }

    @HTMLBuilder private var uploads: HTML {
        if mayUpload {
            HTML.button("Upload a pack", link: ConsolePath.packUpload, icon: .upload)
            HTML.button("Upload a bundle", link: ConsolePath.bundleUpload, style: .primary, icon: .upload)
        }
    }

    private var filters: HTML {
        let types = LayerType.allCases.map { Choice($0.rawValue, $0.title) }
        let offers = registries.map {
            Choice(Self.value(of: $0), "Registry \($0.name) (\(TenantName.shortName($0.namespace)))")
        }
        let sources = HTML("select", Attribute("name", "registry"), Attribute("aria-label", "Source")) {
            HTML.options([Choice("", "Stored at the hub")] + offers, selected: query["registry"] ?? "")
        }
        return HTML.filterBar(query, search: "Search packs") {
            if registry == nil { HTML.filter(query, "type", "Type", types) }
            if !offers.isEmpty { sources }
        }
    }

    private var notice: HTML {
        guard let registry else {
            let text =
                "Only the first \(PackSearch.limit) versions were read. Search for an exact name to see others."
            return catalogue.isTruncated ? HTML.notice(text, .warning) : HTML()
        }
        let problem = registry.condition(.ready)?.message ?? "the hub has not read it yet"
        let text = registry.isTrue(.ready) ? "" : "The registry is not synced: \(problem)"
        return HTML.notice(text, text.isEmpty ? .neutral : .warning, title: registry.url) {
            if let time = registry.lastSyncTime { HTML("p") { HTML([HTML(text: "Read "), HTML.ago(time, now: now)]) } }
        }
    }

    private var columns: [TableColumn<PackListing>] {
        let name = TableColumn<PackListing>(
            "Pack", sortedBy: { $0.title.lowercased() },
            cell: { pack in
                HTML.link(pack.path, pack.title)
                if pack.title != pack.name { HTML.muted(" \(pack.name)") }
                HTML.detail(pack.summary)
            })
        let type = TableColumn<PackListing>("Type") { $0.layer?.title ?? "chart" }
        let versions = TableColumn<PackListing>("Versions") { pack in
            HTML.tags(Array(pack.versions.prefix(3)))
            if pack.versions.count > 3 { HTML.muted(" and \(pack.versions.count - 3) more") }
        }
        let project = TableColumn<PackListing>(
            "Project", sortedBy: { $0.project },
            cell: { pack in
                TenantName.shortName(pack.project)
                HTML.detail(pack.registry.map { "from \($0)" } ?? "")
            })
        let isNeeded = showsProjects || catalogue.packs.contains { $0.registry != nil }
        return [name, type, versions] + (isNeeded ? [project] : [])
    }
}
