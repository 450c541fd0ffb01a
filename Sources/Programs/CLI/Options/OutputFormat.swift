import ArgumentParser
import CorbelAPI
import YAML

/// The format in which a command prints its result.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable, Sendable {
    case table, wide, json, yaml

    /// Whether the output is meant for programs.
    var isStructured: Bool { self == .json || self == .yaml }

    /// Returns the result in this format, from `text` for display or from `json` for programs.
    func render(_ json: JSONValue, text: @autoclosure () -> String) -> String {
        switch self {
        case .json: json.prettyText + "\n"
        case .yaml: json.yamlText
        case .table, .wide: text()
        }
    }
}
