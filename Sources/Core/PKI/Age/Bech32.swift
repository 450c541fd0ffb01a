import APICore

/// The encoding of age's keys (BIP 173), in lower case.
enum Bech32 {
    private static let alphabet = Array("qpzry9x8gf2tvdw0s3jn54khce6mua7l".utf8)
    private static let generator: [UInt32] = [0x3b6a_57b2, 0x2650_8e6d, 0x1ea1_19fa, 0x3d42_33dd, 0x2a14_62b3]

    static func encode(_ bytes: [UInt8], prefix: String) -> String {
        let groups = regroup(bytes + [0], from: 8, to: 5).prefix((bytes.count * 8 + 4) / 5)
        let sum = checksum(prefix, Array(groups) + [0, 0, 0, 0, 0, 0]) ^ 1
        let check = (0..<6).map { (index: Int) in UInt8((sum >> UInt32(25 - 5 * index)) & 31) }
        return prefix + "1" + String(repairing: (Array(groups) + check).map { alphabet[Int($0)] })
    }

    /// Returns `nil` unless `text` is what ``encode(_:prefix:)`` returns for some bytes.
    static func decode(_ text: String, prefix: String) -> [UInt8]? {
        let characters = text.utf8.dropFirst(prefix.utf8.count + 1).dropLast(6)
        let groups = characters.compactMap { alphabet.firstIndex(of: $0) }.map { UInt8($0) }
        let bytes = regroup(groups, from: 5, to: 8)
        return encode(bytes, prefix: prefix) == text ? bytes : nil
    }

    /// Splits the bits into groups of another width, and drops those that fill no group.
    private static func regroup(_ values: [UInt8], from source: Int, to target: Int) -> [UInt8] {
        var (groups, pending, count) = ([UInt8](), 0, 0)
        for value in values {
            pending = ((pending & 0xFF) << source) | Int(value)
            count += source
            while count >= target {
                count -= target
                groups.append(UInt8((pending >> count) & ((1 << target) - 1)))
            }
        }
        return groups
    }

    private static func checksum(_ prefix: String, _ groups: [UInt8]) -> UInt32 {
        let high: [UInt8] = prefix.utf8.map { $0 >> 5 }
        let low: [UInt8] = prefix.utf8.map { $0 & 31 }
        var sum: UInt32 = 1
        for value in high + [0] + low + groups {
            let top = sum >> 25
            sum = ((sum & 0x1FF_FFFF) << 5) ^ UInt32(value)
            for bit in generator.indices where (top >> bit) & 1 == 1 { sum ^= generator[bit] }
        }
        return sum
    }
}
