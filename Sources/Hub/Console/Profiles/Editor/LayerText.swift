import CorbelAPI
import WebUI
import YAML

/// The values or a manifest of a layer.
struct LayerText {
    let layer: Int
    let field: String
    /// What the hub's messages call it: `values` or `manifest NAME`.
    let title: String
    let content: String

    /// Returns the line that a message is about. It states either the line, or the path of a value.
    func line(of message: String) -> Int? {
        if let match = message.firstMatch(of: /(?:^|: )(values|manifest [\w-]+), line (\d+):/) {
            return match.output.1 == title ? Int(match.output.2) : nil
        }
        // A macro without quotes is not YAML.
        let entries = YAMLOutline(of: content.replacing(/\{\{.*?\}\}/, with: "macro")).entries
        for path in Self.paths(in: message) {
            var found = entries.filter { $0.path == path }.map(\.line)
            if found.count > 1 {
                // Several documents have the path, and messages about manifests are mostly about macros.
                let lines = content.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
                found = found.filter { lines.dropFirst($0 - 1).first?.contains("{{") == true }
            }
            if found.count == 1 { return found[0] }
        }
        return nil
    }

    /// Returns the words of a message that may be paths: those between colons, and those after "the value".
    private static func paths(in message: String) -> [String] {
        let dotted = message.replacing(/\["([^"]*)"\]/) { ".\($0.output.1)" }
        let named = dotted.matches(of: /the value ([^\s,]+)/).map { String($0.output.1) }
        return named + dotted.split(separator: ": ").dropLast().map { String($0) }
    }
}

extension ClusterProfile {
    /// The YAML texts of all layers; those of a layer start with its values.
    var texts: [LayerText] {
        var texts: [LayerText] = []
        for (index, layer) in self.layers.enumerated() {
            let path = "spec.layers[\(index)]"
            texts.append(LayerText(layer: index, field: "\(path).values", title: "values", content: layer.values))
            for (position, manifest) in layer.manifests.enumerated() {
                let (field, title) = ("\(path).manifests[\(position)].content", "manifest \(manifest.name)")
                texts.append(LayerText(layer: index, field: field, title: title, content: manifest.content))
            }
        }
        return texts
    }
}
