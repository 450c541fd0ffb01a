import CorbelAPI
import HTML
import Profiles
import Reports
import Revisions
import WebUI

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
        let upgrades = Upgrade.card(of: try await Upgrade.all(for: object, context), for: cluster)
        return cluster.page { HTML([HTML.columns { HTML([tab.stack, tab.profileList]) }, upgrades, tab.storage]) }
    }

    private var stack: HTML {
        guard let revision else {
            let text = "The hub has not resolved the cluster's profiles. The overview shows what it is waiting for."
            return HTML.card { HTML.emptyState("No layers yet", text, icon: .layers) }
        }
        let isUpdating = cluster.object.currentRevision != nil && !cluster.object.runsDesiredRevision
        let note = isUpdating ? " An update to other layers is not complete." : ""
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

    /// The layers' probes, including the default ones, and the state of their VolumeSnapshots.
    private var storage: HTML {
        let probes = (revision?.layers ?? []).flatMap { layer in
            layer.readyToProceed.map { [layer.name, "Probe \($0.name)", $0.expectation] }
        }
        let snapshots = cluster.object.volumeSnapshots.map { [$0.layer, "Volume snapshots \($0.name)", $0.text] }
        let rows: [[HTML]] = (probes + snapshots).map { $0.map { HTML(text: $0) } }
        guard !rows.isEmpty else { return HTML() }
        let subtitle =
            cluster.object.updatePolicy.ignoresProbes
            ? "This cluster ignores the probes: it sets `spec.update.ignoreProbes`."
            : "Probes must succeed before the next host is updated or removed."
        return HTML.card("Probes and volume snapshots", subtitle: subtitle) {
            HTML.table(["Layer", "Name", "Details"], rows)
        }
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
        let isReverted = cluster.object.revertedEdits.undone(in: profile) != profile
        let note =
            (overridden.isEmpty ? "" : "This cluster overrides values of \(overridden). ")
            + (isReverted ? "A reverted edit stays out of this cluster." : "")
        return [
            HTML([.link(ConsolePath.profile(profile), profile.profileName), .detail(note)]),
            HTML(text: profile.version), HTML(text: profile.type?.rawValue ?? ""),
        ]
    }
}
