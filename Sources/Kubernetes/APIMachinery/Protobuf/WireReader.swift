/// Reads the fields of one Protocol Buffers message, in the order in which they were written.
///
/// Source: "Encoding", Protocol Buffers documentation. Groups, which proto3 no longer has, are rejected.
struct WireReader {
    /// The value of a field.
    enum Value {
        case varint(UInt64)
        case bytes(ArraySlice<UInt8>)
        /// A number of fixed length, which no supported kind has.
        case fixed
    }

    /// The reason why bytes are not a valid message.
    struct Malformed: Error {
        var message: String
    }

    private var remaining: ArraySlice<UInt8>

    init(_ bytes: ArraySlice<UInt8>) { remaining = bytes }

    /// Returns the next field, or `nil` at the end of the message.
    mutating func next() throws(Malformed) -> (number: UInt64, value: Value)? {
        if remaining.isEmpty { return nil }
        let tag = try varint()
        guard tag >> 3 > 0 else { throw Malformed(message: "a field has the number 0") }
        switch tag & 7 {
        case 0: return (tag >> 3, .varint(try varint()))
        case 1: return (tag >> 3, try fixed(8))
        case 2: return (tag >> 3, .bytes(try readBytes(try varint())))
        case 5: return (tag >> 3, try fixed(4))
        default: throw Malformed(message: "field \(tag >> 3) has the unknown wire type \(tag & 7)")
        }
    }

    /// Reads seven bits per byte, the lowest first.
    private mutating func varint() throws(Malformed) -> UInt64 {
        var value: UInt64 = 0
        for shift in stride(from: 0, to: 70, by: 7) {
            guard let byte = remaining.popFirst() else { throw Malformed(message: "a number is truncated") }
            guard shift < 63 || byte <= 1 else { throw Malformed(message: "a number has more than 64 bits") }
            value |= UInt64(byte & 0x7F) << UInt64(shift)
            if byte < 0x80 { return value }
        }
        throw Malformed(message: "a number has more than 64 bits")
    }

    private mutating func fixed(_ count: UInt64) throws(Malformed) -> Value {
        _ = try readBytes(count)
        return .fixed
    }

    private mutating func readBytes(_ count: UInt64) throws(Malformed) -> ArraySlice<UInt8> {
        guard count <= UInt64(remaining.count) else { throw Malformed(message: "a field is longer than the message") }
        defer { remaining = remaining.dropFirst(Int(count)) }
        return remaining.prefix(Int(count))
    }
}
