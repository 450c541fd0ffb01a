import CorbelAPI
import YAML

/// Converts Palette's notations in the operating-system and Kubernetes layers to those that hosts read.
enum PaletteValues {
    /// Returns the values of one text in a form that can be merged: dotted keys of `options` are nested, and
    /// `cluster.config` is parsed.
    static func structured(_ values: JSONValue, of type: LayerType) throws(YAMLError) -> JSONValue {
        var values = values
        if type == .os {
            for (key, value) in values["options"]?.objectValue ?? [:] where key.contains(".") {
                values["options", key] = nil
                values[path: ["options"] + key.split(separator: ".").map(String.init)] = value
            }
        }
        if type == .k8s, let text = values["cluster", "config"]?.stringValue,
            MacroTemplate.bareExpression(in: text) == nil
        {
            do throws(YAMLError) {
                values["cluster", "config"] = try MacroTemplate(encoded: text).singleObject()
            } catch {
                throw YAMLError("cluster.config, \(error)", line: 1, column: 1)
            }
        }
        return values
    }
}
