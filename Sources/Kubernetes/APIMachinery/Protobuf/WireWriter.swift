/// Writes the fields of one Protocol Buffers message. Fields without a value are omitted, as the format requires.
///
/// Source: "Encoding", Protocol Buffers documentation.
struct WireWriter {
    private(set) var bytes: [UInt8] = []

    mutating func write(_ number: UInt64, _ text: String?) {
        guard let text, !text.isEmpty else { return }
        write(number, bytes: Array(text.utf8))
    }

    mutating func write(_ number: UInt64, _ texts: [String]) {
        for text in texts { write(number, bytes: Array(text.utf8)) }
    }

    mutating func write(_ number: UInt64, _ flag: Bool?) { if flag == true { write(number, 1) } }

    mutating func write(_ number: UInt64, _ value: Int?) {
        guard let value, value != 0 else { return }
        varint(number << 3)
        varint(UInt64(bitPattern: Int64(value)))
    }

    mutating func write(_ number: UInt64, _ value: Double?) {
        guard let value, value != 0 else { return }
        varint(number << 3 | 1)
        withUnsafeBytes(of: value.bitPattern.littleEndian) { bytes.append(contentsOf: $0) }
    }

    /// Writes a nested message, even if it is empty.
    mutating func write(_ number: UInt64, _ body: (inout WireWriter) -> Void) {
        var inner = WireWriter()
        body(&inner)
        write(number, bytes: inner.bytes)
    }

    /// Writes a field, even if it is empty.
    mutating func write(_ number: UInt64, bytes content: [UInt8]) {
        varint(number << 3 | 2)
        varint(UInt64(content.count))
        bytes.append(contentsOf: content)
    }

    /// Writes a number, even if it is 0.
    mutating func write(_ number: UInt64, varint value: UInt64) {
        varint(number << 3)
        varint(value)
    }

    /// Writes seven bits per byte, the lowest first.
    private mutating func varint(_ value: UInt64) {
        var rest = value
        while rest >= 0x80 {
            bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        bytes.append(UInt8(rest))
    }
}
