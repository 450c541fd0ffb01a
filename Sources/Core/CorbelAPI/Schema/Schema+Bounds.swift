// The bounds of values whose declarations name none. Swift traps on overflow, so an unbounded number in one object
// could stop the hub.
extension Schema {
    /// The range of an `Int`. The product of two such numbers does not overflow.
    static let countRange = 0...Int(Int32.max)
    /// The range of an `Int64`, such as a size in bytes. The sum over 10,000 hosts does not overflow.
    static let sizeRange = 0...(1 << 48)
    /// The longest duration that the pattern of ``duration(_:)`` admits, rounded up.
    static let longestDuration = Duration.seconds(4_000_000_000)
    /// The number of characters of a text in one of Corbel's kinds.
    static let textLimit = 256 << 10
    /// The number of characters of a text that may fill its object, as in Kubernetes' own kinds.
    static let documentLimit = 1_500_000
    private static let itemLimit = 100_000

    /// Returns the schema with a bound on each number, text and list within it that has none.
    func bounded(textLimit: Int) -> Schema {
        var schema = mappingMembers { $0.bounded(textLimit: textLimit) }
        if type == .integer || type == .number || type == .intOrString {
            schema.minimum = minimum ?? Self.countRange.lowerBound
            schema.maximum = maximum ?? Self.countRange.upperBound
        }
        if type == .string || type == .intOrString, allowedValues.isEmpty { schema.maxLength = maxLength ?? textLimit }
        if type == .array { schema.maxItems = maxItems ?? Self.itemLimit }
        return schema
    }

    /// The range of an integer, or of the integers in a list or a map.
    var integerRange: ClosedRange<Int>? {
        if let element = items ?? additionalProperties { return element.schema.integerRange }
        guard type == .integer, let minimum, let maximum else { return nil }
        return minimum...maximum
    }
}

extension JSONValue {
    /// Returns the value with each integer in it moved into a range.
    @usableFromInline func clamped(to range: ClosedRange<Int>) -> JSONValue {
        switch self {
        case .array(let elements): .array(elements.map { $0.clamped(to: range) })
        case .object(let fields): .object(JSONObject(fields.map { ($0.key, $0.value.clamped(to: range)) }) { $1 })
        default: intValue.map { JSONValue(min(max($0, range.lowerBound), range.upperBound)) } ?? self
        }
    }
}
