extension JSONValue {
    /// The number of arrays and objects around the innermost value; 0 for a scalar.
    public var nestingDepth: Int {
        switch self {
        case .array(let elements): 1 + elements.reduce(0) { max($0, $1.nestingDepth) }
        case .object(let object): 1 + object.reduce(0) { max($0, $1.value.nestingDepth) }
        case .null, .bool, .integer, .double, .string: 0
        }
    }

    /// The approximate number of bytes that the tree takes in memory. For many small values, that is twenty times the
    /// length of its text.
    public var footprint: Int {
        switch self {
        case .array(let elements): elements.reduce(64) { $0 + $1.footprint }
        case .object(let object): object.reduce(64) { $0 + 24 + $1.key.utf8.count + $1.value.footprint }
        case .string(let text): 24 + text.utf8.count
        case .null, .bool, .integer, .double: 24
        }
    }
}
