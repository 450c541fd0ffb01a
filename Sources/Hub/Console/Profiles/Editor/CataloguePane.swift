import CorbelAPI
import HTML
import WebUI

/// The packs from which a layer can be built: the project's own, or those that one of its registries offers.
struct CataloguePane {
    private static let rowLimit = 25

    private let form: FormState
    private let isForNewLayer: Bool
    private let registries: [String]
    private let packs: [PackListing]

    /// - Parameter index: The layer that gets another pack; `nil` for a new layer.
    init(for draft: ProfileDraft, layer index: Int?, _ context: PageContext) async {
        let (project, layers) = (draft.profile.namespace, draft.profile.layers)
        let (search, source) = (context.form["search"], context.form["source"])
        let type = index.flatMap { layers.indices.contains($0) ? layers[$0].type : nil }
        // A failed read must not replace the editor, and the draft with it, by an error page.
        let known = (try? await context.list(PackRegistry.self, in: project)) ?? []
        let registry = known.first { $0.name == source }
        let found = try? await PackSearch(in: project, registry: registry, search: search, context)
        form = context.form
        isForNewLayer = index == nil
        registries = known.map(\.name)
        packs = (found?.packs ?? []).filter { pack in type.map { pack.fits($0) } ?? true }
    }

    var html: HTML {
        let sources = [Choice("", "This project")] + registries.map { Choice($0, "Registry \($0)") }
        let rows = packs.prefix(Self.rowLimit).map { row($0) }
        let more = packs.count > rows.count ? "Search to see the other \(packs.count - rows.count) packs." : ""
        let manifests = form.button("Add a layer of manifests", value: "add-layer", style: .small)
        return HTML.card("Choose a pack", subtitle: more, actions: isForNewLayer ? manifests : HTML()) {
            HTML.fieldRow {
                form.text("search", "Search")
                form.select("source", "Source", sources)
                form.button("Search", value: "search", icon: .search)
            }
            if rows.isEmpty { HTML.paragraph("No pack matches. Change the search, or upload one on the page Packs.") }
            HTML.table(["Pack", "Type", "Newest version", ""], rows)
        }
    }

    private func row(_ pack: PackListing) -> [HTML] {
        let version = pack.versions.first ?? ""
        let words = ["use-pack", (pack.layer ?? .addon).rawValue, pack.name, pack.registry ?? "-", version]
        return [
            HTML([HTML(text: pack.title), HTML.detail(pack.summary)]), HTML(text: pack.layer?.title ?? "chart"),
            HTML(text: version), form.button("Use \(pack.name)", value: words.joined(separator: " "), style: .small),
        ]
    }
}
