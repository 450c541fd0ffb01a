import CorbelAPI
import Revisions

/// A tree with its macros expanded, in three forms that differ only where sensitive variables have an effect.
struct Expansion {
    /// The form with placeholders, which may be stored and shown.
    var masked: JSONValue
    /// The form with the values of the variables.
    var real: JSONValue
    /// The form with other values of the same shape.
    var altered: JSONValue
    /// The values of all sensitive variables of the cluster.
    var variableTexts: [String] = []

    var isSensitive: Bool { masked != real }

    /// The strings that contain sensitive variables, and the variables' own values.
    var sensitiveTexts: [String] {
        guard isSensitive else { return [] }
        return real.paths(differingFrom: masked).compactMap { real[at: $0]?.interpolated } + variableTexts
    }

    /// Returns the object at a path, which is empty if there is none.
    func at(_ path: [String]) -> Expansion {
        let part = { (tree: JSONValue) in JSONValue.object(tree[path: path]?.objectValue ?? [:]) }
        return Expansion(masked: part(masked), real: part(real), altered: part(altered), variableTexts: variableTexts)
    }
}

/// Expands macros to an ``Expansion``.
struct MacroExpander {
    /// The evaluator of the masked form.
    var evaluator: MacroEvaluator
    private var real: MacroEvaluator
    private var altered: MacroEvaluator
    private let variableTexts: [String]

    /// Problems name macros and never their values. Some show only with real values, such as invalid base64.
    var problems: [ProfileProblem] { evaluator.problems.isEmpty ? real.problems.listed : evaluator.problems.listed }

    init(layers: [LayerSource], system: [SystemMacro: String]) {
        evaluator = MacroEvaluator(layers: layers, system: system)
        real = MacroEvaluator(layers: layers, system: system, reveal: { $0 })
        altered = MacroEvaluator(layers: layers, system: system, reveal: Self.altering)
        let texts = layers.flatMap(\.profile.variables.values).compactMap { variable -> String? in
            guard case .secret(_, let text) = variable else { return nil }
            return text
        }
        variableTexts = Set(texts).sorted()
    }

    mutating func expand(_ tree: JSONValue, at location: MacroEvaluator.Location) -> Expansion {
        let masked = evaluator.evaluate(tree, at: location)
        var expansion = Expansion(masked: masked.value, real: masked.value, altered: masked.value)
        guard !variableTexts.isEmpty, !masked.inputs.isEmpty else { return expansion }
        expansion.real = real.evaluate(tree, at: location).value
        expansion.altered = altered.evaluate(tree, at: location).value
        expansion.variableTexts = variableTexts
        return expansion
    }

    /// Returns another text that a chart is likely to accept too: each letter or digit is replaced by a neighbour, so
    /// that hexadecimal digits stay such.
    private static func altering(_ text: String) -> String {
        let ranges: [ClosedRange<UInt8>] = [48...57, 65...70, 71...90, 97...102, 103...122]
        let bytes = text.utf8.map { byte -> UInt8 in
            guard let range = ranges.first(where: { $0.contains(byte) }) else { return byte }
            return byte == range.upperBound ? byte - 1 : byte + 1
        }
        let altered = String(decoding: bytes, as: UTF8.self)
        return altered == text && !text.isEmpty ? String(repeating: "x", count: text.count) : altered
    }
}
