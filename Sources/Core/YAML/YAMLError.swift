/// The reason why a text is not YAML that Corbel accepts, and the position of the error.
public struct YAMLError: Error, Sendable, Hashable, CustomStringConvertible {
    public var message: String
    /// The line, counted from 1.
    public var line: Int
    /// The column, counted from 1 in Unicode scalars.
    public var column: Int

    public init(_ message: String, line: Int, column: Int) {
        self.message = message
        self.line = line
        self.column = column
    }

    public var description: String { "line \(line), column \(column): \(message)" }
}

/// The limits for a text with all of its documents. They apply to everything that comes from outside.
public struct YAMLLimits: Sendable, Hashable {
    /// The length of the text in bytes, and also that of its contents after every alias is expanded, which many
    /// aliases of one long text would inflate.
    public var bytes: Int
    /// The number of values after every alias is expanded, which a small text of aliases of aliases would inflate.
    public var values: Int
    /// The maximum nesting depth of values after every alias is expanded.
    public var depth: Int
    /// The maximum length of a key in characters, which YAML itself sets for most keys. Errors contain the keys that
    /// lead to them.
    static let keyLength = 1024

    public init(bytes: Int = 3 << 20, values: Int = 250_000, depth: Int = 100) {
        self.bytes = bytes
        self.values = values
        self.depth = depth
    }
}
