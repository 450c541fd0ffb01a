import CorbelAPI
import HTML
import WebUI

/// One version of a pack, which `?version=` selects, with its other versions and the profiles that use it.
struct PackPage: Page {
    private let project: String
    private let reference: PackReference
    private let packs: PackVersions
    /// `nil` if the hub does not have this version.
    private let pack: Pack?
    private let profiles: [ClusterProfile]
    private let usage: ProfileUsage
    private let mayImport: Bool
    private let charts: ChartViews

    init(_ context: PageContext) async throws {
        let project = context.parameter("project")
        guard await context.may("list", Pack.self, in: project) else {
            throw StatusError(.forbidden, "you may not list the packs of this project")
        }
        var reference = PackReference()
        reference.name = context.parameter("name")
        reference.registry = context.query["registry"]
        let packs = await PackVersions(of: reference, in: project, context)
        guard let version = context.query["version"] ?? packs.versions.first else {
            throw StatusError(.notFound, "the project has no pack \(reference.name)")
        }
        reference.version = version
        pack = packs.stored.first { $0.version == version }
        charts = await ChartViews(of: pack, context)
        profiles = try await context.profiles(in: project)
        usage = ProfileUsage(try await context.clusters(in: project))
        mayImport = await context.may("create", Pack.self, in: project)
        (self.project, self.reference, self.packs) = (project, reference, packs)
    }

    var title: String { "\(pack?.displayName ?? reference.name) \(reference.version)" }
    var section: Section? { .packs }
    var subtitle: String { pack?.summary ?? "" }

    var status: DisplayStatus? {
        guard let pack else { return DisplayStatus(.neutral, "Not at the hub") }
        return pack.isDeleting ? DisplayStatus(.warning, "Deleting", detail: "It stays until no cluster uses it.") : nil
    }

    var content: HTML {
        guard let pack else { return HTML([absence, HTML.columns { HTML([versions, uses]) }]) }
        let values = pack.values.isEmpty ? HTML.paragraph("The pack has none.") : HTML.yamlBlock(pack.values)
        return HTML([
            HTML.columns { HTML([facts(of: pack), versions]) }, uses,
            HTML.card("Default values") { HTML([values, charts.html]) }, presets(of: pack), images(of: pack),
        ])
    }

    private var absence: HTML {
        guard let registry = reference.registry else {
            return HTML.emptyState(
                "The project does not have this version", "Upload it, or a bundle with it.", icon: .pack
            ) {
                if mayImport { HTML.button("Upload a pack", link: ConsolePath.packUpload, style: .primary) }
            }
        }
        let text = "The hub imports it from \(registry) when a cluster needs it. Import it now to see its content."
        let action = ConsolePath.of(["packs", project, reference.name, "import"])
        let fields = [(name: "registry", value: registry), (name: "version", value: reference.version)]
        return HTML.emptyState("Not imported yet", text, icon: .pack) {
            if mayImport { HTML.button("Import", post: action, fields: fields, style: .primary, icon: .download) }
        }
    }

    private func facts(of pack: Pack) -> HTML {
        let charts = pack.charts.map { "\($0.name) \($0.version ?? "")" }
        let dependencies = pack.dependencies.map { "\($0.pack) (\($0.type.rawValue.lowercased()))" }
        let lists = [
            ("Charts", charts), ("Manifests", pack.manifests.map(\.name)), ("Dependencies", dependencies),
            ("Kubernetes", pack.kubernetesVersions),
        ]
        let listed = lists.filter { !$0.1.isEmpty }.map { name, values in HTML.fact(name) { HTML.tags(values) } }
        return HTML.card("Pack") {
            HTML.facts {
                HTML.fact("Name", pack.packName)
                HTML.fact("Type", pack.layer.title)
                HTML.fact("Project", TenantName.shortName(project))
                if let registry = pack.registry { HTML.fact("Registry", registry) }
                HTML(listed)
            }
        }
    }

    private var versions: HTML {
        let links = packs.versions.map { version -> HTML in
            guard version != reference.version else { return HTML("strong") { version } }
            let path = ConsolePath.pack(project, reference.name, version: version, registry: reference.registry)
            return HTML.link(path, version)
        }
        return HTML.card("Versions") { links.isEmpty ? HTML.dash : HTML.row { HTML(links) } }
    }

    private var uses: HTML {
        let rows = profiles.compactMap { profile -> [HTML]? in
            guard let layer = profile.layers.first(where: { isThisPack($0.pack) }) else { return nil }
            let path = ConsolePath.profile(profile)
            return [
                HTML.link(path, profile.title), HTML.link(path + "?layer=\(layer.name)", layer.name),
                HTML.link(path + "/clusters", String(usage[profile])),
            ]
        }
        return HTML.card("Used by") {
            if rows.isEmpty { HTML.paragraph("No profile uses this version. Add it to one as a layer.") }
            HTML.table(["Profile", "Layer", "Clusters"], rows)
        }
    }

    private func isThisPack(_ other: PackReference?) -> Bool {
        guard let other, other.name == reference.name, other.version == reference.version else { return false }
        return other.registry == nil || other.registry == (pack?.registry ?? reference.registry)
    }

    private func presets(of pack: Pack) -> HTML {
        let items = pack.presets.map { preset -> HTML in
            let title = (preset.displayName ?? preset.name) + (preset.group.map { " (group \($0))" } ?? "")
            let removed = preset.remove.joined(separator: ", ")
            return HTML.disclosure(title) {
                if !removed.isEmpty { HTML.paragraph("Removes \(removed).") }
                if !preset.add.isEmpty { HTML.codeBlock(preset.add) }
            }
        }
        return items.isEmpty ? HTML() : HTML.card("Presets") { HTML(items) }
    }

    private func images(of pack: Pack) -> HTML {
        guard !pack.images.isEmpty else { return HTML() }
        let note = "What the pack declares for air-gapped sites, besides the images in its objects."
        return HTML.card("Images", subtitle: note) { HTML.codeBlock(pack.images.joined(separator: "\n")) }
    }
}
