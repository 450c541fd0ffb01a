import CorbelAPI
import Revisions

/// A tree with its macros expanded, in four forms that differ only where sensitive variables have an effect.
struct Expansion {
    /// The form with placeholders, which may be stored and shown.
    var masked: JSONValue
    /// The form with the values of the variables.
    var real: JSONValue
    /// The form with a fixed text for each variable. Whatever is made from it may be shown.
    var neutral: JSONValue
    /// The form with other values of the same shape. It is as secret as ``real``.
    var altered: JSONValue

    var isSensitive: Bool { masked != real }

    /// Returns the object at a path, which is empty if there is none.
    func at(_ path: [String]) -> Expansion {
        let part = { (tree: JSONValue) in JSONValue.object(tree[path: path]?.objectValue ?? [:]) }
        return Expansion(masked: part(masked), real: part(real), neutral: part(neutral), altered: part(altered))
    }
}

/// Expands macros to an ``Expansion``.
struct MacroExpander {
    /// The evaluator of the masked form.
    var evaluator: MacroEvaluator
    private var real: MacroEvaluator
    private var altered: MacroEvaluator
    private var neutral: MacroEvaluator
    private let hasSecrets: Bool

    /// Passes for a password, and is the base64 of a text.
    static let neutralText = "c3RhbmQtaW4gZm9yIGEgc2VjcmV0ISEh"

    /// Problems name macros and never their values. Some show only with real values, such as invalid base64.
    var problems: [ProfileProblem] { evaluator.problems.isEmpty ? real.problems.listed : evaluator.problems.listed }

    init(layers: [LayerSource], system: [SystemMacro: String]) {
        evaluator = MacroEvaluator(layers: layers, system: system)
        real = MacroEvaluator(layers: layers, system: system, reveal: { $0 })
        altered = MacroEvaluator(layers: layers, system: system, reveal: Self.altering)
        neutral = MacroEvaluator(layers: layers, system: system) { $0.isEmpty ? "" : Self.neutralText }
        hasSecrets = layers.flatMap(\.profile.variables.values).contains {
            if case .secret = $0 { true } else { false }
        }
    }

    mutating func expand(_ tree: JSONValue, at location: MacroEvaluator.Location) -> Expansion {
        let masked = evaluator.evaluate(tree, at: location)
        var expansion = Expansion(
            masked: masked.value, real: masked.value, neutral: masked.value, altered: masked.value)
        guard hasSecrets, !masked.inputs.isEmpty else { return expansion }
        expansion.real = real.evaluate(tree, at: location).value
        expansion.altered = altered.evaluate(tree, at: location).value
        expansion.neutral = neutral.evaluate(tree, at: location).value
        return expansion
    }

    /// Returns another text that a chart is likely to accept too: each letter or digit is replaced by a neighbour, so
    /// that hexadecimal digits stay such.
    static func altering(_ text: String) -> String {
        let ranges: [ClosedRange<UInt8>] = [48...57, 65...70, 71...90, 97...102, 103...122]
        let bytes = text.unicodeScalars.map { scalar -> UInt8 in
            guard scalar.isASCII else { return UInt8(ascii: "x") }
            let byte = UInt8(scalar.value)
            guard let range = ranges.first(where: { $0.contains(byte) }) else { return byte }
            return byte == range.upperBound ? byte - 1 : byte + 1
        }
        let altered = String(repairing: bytes)
        return altered == text && !text.isEmpty ? String(repeating: "x", count: text.count) : altered
    }
}
