extension FixedWidthInteger {
    /// The bytes of the number, the least significant first.
    var littleEndianBytes: [UInt8] { withUnsafeBytes(of: littleEndian) { Array($0) } }
}

extension [UInt8] {
    static func zeros(_ count: Int) -> [UInt8] { [UInt8](repeating: 0, count: count) }

    /// Returns the bytes, followed by zeros up to `count` bytes.
    func padded(to count: Int) -> [UInt8] { self + .zeros(count - self.count) }
}
