public import CorbelAPI

/// A function that parses YAML into a tree. The hub passes it in, so that this module needs no YAML parser.
public typealias YAMLReader = @Sendable (String) throws(YAMLSyntaxError) -> JSONValue

/// The position at which a text is not valid YAML. The error does not quote the text, which may be secret.
public struct YAMLSyntaxError: Error, Sendable, Hashable {
    /// Counted from 1, like the column.
    public var line: Int
    public var column: Int

    public init(line: Int, column: Int) {
        self.line = line
        self.column = column
    }
}
