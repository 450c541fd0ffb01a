/// The path of a value within an object, linked from the value up to the root.
///
/// Paths are passed down as closures and only built and formatted for errors. Formatting one for every element of a
/// long list under a long key would cost far more than the rest of the check.
indirect enum FieldPath: Sendable {
    /// The path of the value where the check starts, such as `spec`; empty for a whole object.
    case root(String)
    case field(FieldPath, String)
    case element(FieldPath, Int)

    /// The maximum length in bytes of a key that is shown whole. Valid keys are shorter.
    private static let keyLimit = 400

    subscript(key: String) -> FieldPath { .field(self, key) }
    subscript(index: Int) -> FieldPath { .element(self, index) }
}

extension FieldPath: CustomStringConvertible {
    /// The path as text, such as `spec.pools[0].name`.
    var description: String {
        var steps: [String] = []
        var path = self
        while true {
            switch path {
            case .root(let text):
                let parts = (text.isEmpty ? [] : [text]) + steps.reversed()
                return parts.reduce("") { $0.isEmpty || $1.hasPrefix("[") ? $0 + $1 : "\($0).\($1)" }
            case .field(let parent, let key):
                steps.append(Self.excerpt(of: key))
                path = parent
            case .element(let parent, let index):
                steps.append("[\(index)]")
                path = parent
            }
        }
    }

    private static func excerpt(of key: String) -> String {
        guard key.utf8.count > keyLimit else { return key }
        return String(String.UnicodeScalarView(key.unicodeScalars.prefix(keyLimit / 4))) + "..."
    }
}
