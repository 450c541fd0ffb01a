import CorbelAPI
import HTML
import WebUI
import YAML

/// The differences between two profiles. Values and manifests are compared as texts of their own, so that their lines
/// have the numbers that they have in the editor.
struct ProfileDiff {
    /// The parts that differ, in the order of the profiles.
    let parts: [(title: String, view: DiffView)]

    /// - Parameter old: `nil` shows all of `new` as added.
    init(from old: ClusterProfile?, to new: ClusterProfile, oldTitle: String, newTitle: String) {
        let (left, right) = (old.map { Self.texts(of: $0) } ?? [], Self.texts(of: new))
        let (before, after) = (Dictionary(left) { first, _ in first }, Dictionary(right) { first, _ in first })
        let titles = right.map(\.0) + left.map(\.0).filter { after[$0] == nil }
        parts = titles.compactMap { title in
            let view = DiffView(
                from: before[title] ?? "", to: after[title] ?? "", oldTitle: oldTitle, newTitle: newTitle)
            return view.isEmpty ? nil : (title: title, view: view)
        }
    }

    var html: HTML {
        guard !parts.isEmpty else { return HTML.paragraph("There are no differences.") }
        return HTML.stack { HTML(parts.map { part in HTML([HTML("h3") { part.title }, part.view.html]) }) }
    }

    private static func texts(of profile: ClusterProfile) -> [(String, String)] {
        var general = profile.spec
        general["layers"] = JSONValue(profile.layers.map(\.name))
        general["variables"] = nil
        var texts = [("Profile", general.yamlText)]
        for layer in profile.layers {
            var settings = layer.json
            for key in ["name", "values", "manifests"] { settings[key] = nil }
            if !layer.manifests.isEmpty { settings["manifests"] = JSONValue(layer.manifests.map(\.name)) }
            texts += [("Layer \(layer.name)", settings.yamlText), ("Layer \(layer.name): values", layer.values)]
            texts += layer.manifests.map { ("Layer \(layer.name): manifest \($0.name)", $0.content) }
        }
        return texts + profile.variables.map { ("Variable \($0.name)", $0.json.yamlText) }
    }
}
