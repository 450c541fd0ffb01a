extension UInt8 {
    /// Whether the byte is a decimal digit in ASCII.
    @inlinable public var isDigit: Bool { (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(self) }

    /// The two lower-case hexadecimal digits of a byte, as ASCII.
    @inlinable public var hexadecimalDigits: (UInt8, UInt8) {
        func digit(_ value: UInt8) -> UInt8 { value < 10 ? UInt8(ascii: "0") + value : UInt8(ascii: "a") + value - 10 }
        return (digit(self >> 4), digit(self & 0xF))
    }
}

extension Collection<UInt8> {
    /// The bytes as lower-case hexadecimal digits, two per byte.
    @inlinable public var hexadecimal: String {
        String(unsafeUninitializedCapacity: 2 * count) { text in
            var end = 0
            for byte in self {
                (text[end], text[end + 1]) = byte.hexadecimalDigits
                end += 2
            }
            return end
        }
    }
}
