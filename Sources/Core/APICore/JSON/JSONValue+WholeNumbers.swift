extension JSONValue {
    /// The value with whole floating-point numbers as integers, as a Kubernetes API server returns it: Go writes `1.0`
    /// as `1`.
    ///
    /// Whatever is signed, hashed or compared between the hub and a site needs this form.
    public var withWholeNumbersAsIntegers: JSONValue {
        switch self {
        case .double(let number): Int64(exactly: number).map(JSONValue.integer) ?? self
        case .array(let elements): .array(elements.map(\.withWholeNumbersAsIntegers))
        case .object(let fields): .object(fields.compactMapValues { $1.withWholeNumbersAsIntegers })
        case .null, .bool, .integer, .string: self
        }
    }
}
