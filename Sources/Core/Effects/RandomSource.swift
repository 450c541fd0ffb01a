import APICore

/// A source of random bytes, which a simulated world can replace by a seeded one.
///
/// The production implementation draws from the kernel, and is suitable for keys and tokens.
public protocol RandomSource: Sendable {
    /// Returns `count` random bytes.
    func bytes(_ count: Int) -> [UInt8]
}

extension RandomSource {
    /// Returns a number from 0 up to, but not including, 1.
    public func fraction() -> Double {
        let bits = bytes(7).reduce(UInt64(0)) { $0 << 8 | UInt64($1) } >> 3
        return Double(bits) / Double(UInt64(1) << 53)
    }

    /// Returns a random UUID in text form (RFC 9562, version 4), in lower case as in Kubernetes' `metadata.uid`.
    public func uuid() -> String {
        var bytes = bytes(16)
        bytes[6] = bytes[6] & 0x0F | 0x40
        bytes[8] = bytes[8] & 0x3F | 0x80
        return String(unsafeUninitializedCapacity: 36) { text in
            var end = 0
            for (index, byte) in bytes.enumerated() {
                if index == 4 || index == 6 || index == 8 || index == 10 {
                    text[end] = UInt8(ascii: "-")
                    end += 1
                }
                (text[end], text[end + 1]) = byte.hexadecimalDigits
                end += 2
            }
            return end
        }
    }
}
