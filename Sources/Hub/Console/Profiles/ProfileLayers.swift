import CorbelAPI
import HTML
import WebUI

/// The stack of a profile beside the content of one layer, and the profile's variables.
struct ProfileLayers {
    let profile: ClusterProfile
    /// The name of the layer to show; by default, the top one.
    let selected: String?
    /// The names of the layers whose packs the project neither has nor can import.
    let layersWithoutPack: [String]
    /// The newer versions of packs that the project has, by the names of the layers.
    var successors: [String: String] = [:]
    var mayCreate = false

    var html: HTML {
        let layers = profile.layers
        let shown = layers.first { $0.name == selected } ?? layers.last
        let stack = layers.map { layer -> LayerStack.Layer in
            var row = LayerStack.Layer(layer)
            row.link = ConsolePath.profile(profile) + "?layer=\(layer.name)"
            row.isCurrent = layer.name == shown?.name
            if let newer = successors[layer.name] {
                let path = ConsolePath.profile(profile) + "/new-version?upgrade=\(layer.name)"
                row.accessory =
                    mayCreate
                    ? .button("Upgrade to \(newer)", link: path, style: .small)
                    : .badge("\(newer) is available", .neutral)
            }
            return row
        }
        let columns = HTML("div", .class("profile-columns")) {
            HTML.card("Layers") { LayerStack(layers: stack).html }
            if let shown { card(of: shown) }
        }
        return HTML([missingPacks, columns, variables])
    }

    private var missingPacks: HTML {
        let packs = profile.layers.filter { layersWithoutPack.contains($0.name) }.compactMap(\.pack)
        guard !packs.isEmpty else { return HTML() }
        let names = packs.map { "`\($0.name) \($0.version)`" }.joined(separator: ", ")
        let text = "The project lacks these packs: \(names). Upload each pack, or a bundle that has it."
        return HTML.notice(text, .warning, title: "No cluster can use this profile yet")
    }

    private func card(of layer: ProfileLayer) -> HTML {
        let texts = [("Values", layer.values)] + layer.manifests.map { ("Manifest \($0.name)", $0.content) }
        let blocks = texts.filter { !$0.1.isEmpty }.map { title, text in
            HTML([HTML("h3") { title }, HTML.yamlBlock(text)])
        }
        return HTML.card("Layer \(layer.name)") {
            HTML.facts {
                HTML.fact("Type", layer.type.title)
                HTML.fact("Pack") { pack(of: layer) }
                HTML.fact("Presets", layer.presets.joined(separator: ", "))
                if layer.type == .addon { HTML.fact("Install priority", layer.priorityText) }
                HTML.fact("Probes", layer.readyToProceed.map(\.name).joined(separator: ", "))
                HTML.fact("Volume snapshots", layer.volumeSnapshots.map(\.name).joined(separator: ", "))
            }
            HTML(blocks)
        }
    }

    private func pack(of layer: ProfileLayer) -> HTML {
        guard let pack = layer.pack else { return HTML.dash }
        let path = ConsolePath.pack(profile.namespace, pack.name, version: pack.version, registry: pack.registry)
        return HTML.link(path, "\(pack.name) \(pack.version)")
    }

    private var variables: HTML {
        let rows = profile.variables.map { variable -> [HTML] in
            let name = HTML([HTML.code(variable.name), HTML.detail(variable.summary ?? variable.displayName ?? "")])
            let value = variable.defaultValue.map { HTML.code(String($0.plainText.prefix(200))) } ?? HTML.dash
            return [name, HTML(text: variable.format.rawValue), value, HTML.tags(variable.enabledFlags)]
        }
        guard !rows.isEmpty else { return HTML() }
        return HTML.card("Variables") { HTML.table(["Name", "Format", "Default", "Rules"], rows) }
    }
}
