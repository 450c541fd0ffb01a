import CorbelAPI
import HTML
import WebUI

/// The fields of one layer: its pack, its values and its manifests.
struct LayerPane {
    let draft: ProfileDraft
    let index: Int
    let packs: PackVersions
    let charts: ChartViews

    private var layer: ProfileLayer { draft.profile.layers[index] }
    private var form: FormState { draft.form }
    private var path: String { "spec.layers[\(index)]" }

    var html: HTML {
        let remove = form.button("Remove layer", value: "remove-layer \(index)", style: .small)
        let settings = HTML.card("Layer \(layer.name)", actions: remove) { HTML([identity, pack, presets, ordering]) }
        return HTML.stack { HTML([settings, values, manifests]) }
    }

    private var identity: HTML {
        let types = LayerType.allCases.map { Choice($0.rawValue, $0.title) }
        return HTML.columns {
            form.text("name", "Name", value: layer.name, path: "\(path).name", isRequired: true)
            form.select("type", "Type", types, value: layer.type.rawValue, path: "\(path).type")
        }
    }

    private var pack: HTML {
        let label = layer.pack == nil ? "Choose a pack" : "Choose another pack"
        let choose = HTML.row { form.button(label, value: "open catalogue-\(index)", style: .small, icon: .pack) }
        guard let reference = layer.pack else { return choose }
        let missing =
            reference.registry.map { "The hub imports this version from \($0) when a cluster needs it." }
            ?? "The project does not have this version. Upload it on the page Packs."
        let hint = packs.selected == nil ? missing : "After a change, press Check to see its defaults and presets."
        let versions = form.select(
            "version", "Version of the pack \(reference.name)", packs.versions.map { Choice($0) },
            value: reference.version, hint: hint, path: "\(path).pack")
        return HTML([versions, choose])
    }

    /// Also lists the selected presets that the pack lacks, so that they are not dropped unseen.
    private var presets: HTML {
        let offered = (packs.selected?.presets ?? []).map { preset in
            Choice(
                preset.name, preset.displayName, detail: preset.group.map { "At most one of the group \($0)." } ?? "")
        }
        let unknown = layer.presets.filter { name in !offered.contains { $0.value == name } }
        let choices = offered + unknown.map { Choice($0, detail: "The hub does not know this preset.") }
        guard !choices.isEmpty else { return HTML() }
        return form.checkboxes("presets", "Presets", choices, values: layer.presets, path: "\(path).presets")
    }

    private var ordering: HTML {
        let (priority, probes) = ("\(path).installPriority", "\(path).readyToProceed")
        let snapshots = "\(path).volumeSnapshots"
        let hasProblems = [probes, snapshots].contains { !form.problems(of: priority, path: $0).isEmpty }
        return HTML.disclosure("Install priority, probes and snapshots", isOpen: hasProblems) {
            form.text(
                "priority", "Install priority", value: layer.priorityText,
                hint: "Among all add-ons of a cluster, lower values are installed first.", path: priority)
            form.textArea(
                "probes", "Probes", value: layer.listText("readyToProceed"),
                hint: "The list `readyToProceed` as YAML: what must hold before the next host is updated or removed.",
                path: probes)
            form.textArea(
                "snapshots", "Volume snapshots", value: layer.listText("volumeSnapshots"),
                hint: "The list `volumeSnapshots` as YAML: which claims get snapshots, and when.", path: snapshots)
        }
    }

    private var values: HTML {
        let defaults = packs.selected?.values ?? ""
        return HTML.card("Values", subtitle: "They are merged over the pack's defaults and presets.") {
            editor("values", "Values as YAML", text: layer.values, field: "\(path).values")
            if !defaults.isEmpty { HTML.disclosure("The pack's default values") { HTML.yamlBlock(defaults) } }
            charts.html
        }
    }

    private var manifests: HTML {
        let add = form.button("Add manifest", value: "add-manifest", style: .small, icon: .plus)
        let fields = layer.manifests.enumerated().map { manifest($0.element, at: $0.offset) }
        return HTML.card("Manifests", subtitle: "Objects that are applied after those of the pack.", actions: add) {
            HTML(fields)
        }
    }

    private func manifest(_ manifest: ManifestText, at position: Int) -> HTML {
        let (field, name) = ("\(path).manifests[\(position)]", manifest.name)
        return HTML([
            form.text("manifest-name-\(position)", "Name of the manifest", value: name, path: "\(field).name"),
            editor("manifest-\(position)", "Content of \(name)", text: manifest.content, field: "\(field).content"),
            HTML.row { form.button("Remove \(name)", value: "remove-manifest \(position)", style: .small) },
        ])
    }

    private func editor(_ name: String, _ label: String, text: String, field: String) -> HTML {
        YAMLEditor(name: name, label: label, text: text, findings: draft.findings.filter { $0.field == field }).html
    }
}
