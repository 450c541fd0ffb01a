import CorbelAPI
import HTML

/// The layers that a cluster runs, as a stack, and the profiles that it requests.
struct LayersTab {
    let cluster: ClusterDetails
    /// The revision that the cluster runs or, during its creation, is going to.
    let revision: ClusterRevision?
    let profiles: [ClusterProfile]

    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let object = cluster.object
        let name = object.currentRevision ?? object.latestRevision ?? ""
        let tab = LayersTab(
            cluster: cluster, revision: try await context.find(ClusterRevision.self, in: object.namespace, name: name),
            profiles: try await context.profiles(availableTo: object))
        return cluster.page { HTML.columns { HTML([tab.stack, tab.profileList]) } }
    }

    private var stack: HTML {
        guard let revision else {
            let text = "The hub has not resolved the cluster's profiles. The overview shows what it is waiting for."
            return HTML.card { HTML.emptyState("No layers yet", text, icon: .layers) }
        }
        let note = cluster.object.runsDesiredRevision ? "" : " An update to other layers is not complete."
        return HTML.card("Layers", subtitle: "Revision `\(revision.name)`." + note) {
            LayerStack(layers: revision.layers.map(layer)).html
        }
    }

    private func layer(_ layer: RevisionLayer) -> LayerStack.Layer {
        let source = layer.pack.map { "\($0) \(layer.packVersion ?? "")" } ?? "Manifests"
        var shown = LayerStack.Layer(name: layer.name, type: layer.type.rawValue)
        shown.detail = "\(source), from \(layer.profile)"
        guard let status = cluster.object.layers?.first(where: { $0.name == layer.name }) else { return shown }
        if let message = status.message { shown.detail += ": \(message)" }
        shown.accessory = status.isReady ? .badge("Ready", .success) : .badge("Not ready", .warning)
        return shown
    }

    private var profileList: HTML {
        let link = ConsolePath.cluster(cluster.object, page: "layers", "edit")
        let edit = cluster.mayEdit ? HTML.button("Change profiles", link: link, style: .small, icon: .edit) : HTML()
        return HTML.card("Profiles", subtitle: "What the cluster requests.", actions: edit) {
            HTML.table(["Profile", "Version", "Type"], cluster.object.profiles.map(row))
        }
    }

    private func row(_ reference: ProfileReference) -> [HTML] {
        guard let profile = profiles.profile(for: reference) else {
            return [HTML(text: reference.name), HTML(text: reference.version), .badge("Not found", .danger)]
        }
        let overridden = reference.overrides.map { $0.name }.joined(separator: ", ")
        let note = overridden.isEmpty ? "" : "This cluster overrides values of \(overridden)."
        return [
            HTML([.link(ConsolePath.profile(profile), profile.profileName), .detail(note)]),
            HTML(text: profile.version), HTML(text: profile.type?.rawValue ?? ""),
        ]
    }
}
