import APICore

/// The block before each member of a tar archive (POSIX.1-2017, pax, "ustar Interchange Format").
public struct TarHeader: Sendable, Equatable {
    public static let blockSize = 512

    private static let nameField = 0..<100
    private static let sizeField = 124..<136
    private static let checksumField = 148..<156
    private static let typeField = 156
    private static let magicField = 257..<262
    private static let prefixField = 345..<500

    /// Only the first 100 bytes are written.
    public var name: String
    public var size: Int64
    /// `0` for a file, `x` for the extended header of the next member.
    public var type: Character = "0"

    public init(name: String, size: Int64) {
        self.name = name
        self.size = size
    }

    /// Returns `nil` if `block` is not a header with a valid checksum.
    public init?(_ block: [UInt8]) {
        guard block.count == Self.blockSize, block[Self.magicField].elementsEqual("ustar".utf8),
            Self.number(block[Self.checksumField]) == Self.checksum(of: block),
            let size = Self.number(block[Self.sizeField]), size >= 0
        else { return nil }
        // GNU's format, whose magic ends with a space, has other fields in place of the prefix.
        let fields = block[Self.magicField.upperBound] == 0 ? [Self.prefixField, Self.nameField] : [Self.nameField]
        let parts = fields.map { field in String(repairing: block[field].prefix { $0 != 0 }) }
        let name = parts.filter { !$0.isEmpty }.joined(separator: "/")
        self.init(name: String(name.trimmingPrefix("./")), size: size)
        if block[Self.typeField] != 0 { type = Character(Unicode.Scalar(block[Self.typeField])) }
    }

    /// The header of a file that everybody may read. It has no owner and no time, so archives are reproducible.
    public var block: [UInt8] {
        var block = [UInt8](repeating: 0, count: Self.blockSize)
        func put(_ bytes: some Sequence<UInt8>, at offset: Int) {
            for (index, byte) in bytes.enumerated() { block[offset + index] = byte }
        }
        put(name.utf8.prefix(Self.nameField.count), at: Self.nameField.lowerBound)
        // The mode, the owner and the group.
        put("0000644\00000000\00000000".utf8, at: Self.nameField.upperBound)
        // From 8 GiB on, the size is binary, as GNU tar writes it.
        let binary = [0x80, 0, 0, 0] + (0..<8).reversed().map { UInt8(truncatingIfNeeded: size >> ($0 * 8)) }
        put(size < 1 << 33 ? Self.octal(size, digits: 11) : binary, at: Self.sizeField.lowerBound)
        put(Self.octal(0, digits: 11), at: Self.sizeField.upperBound)
        put(String(type).utf8, at: Self.typeField)
        put("ustar\000".utf8, at: Self.magicField.lowerBound)
        put(Self.octal(Self.checksum(of: block), digits: 7), at: Self.checksumField.lowerBound)
        return block
    }

    /// Returns the value of a keyword in the content of an extended header, whose lines are `LENGTH KEYWORD=VALUE`.
    public static func value(of keyword: String, in records: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        let start = " \(keyword)=".utf8
        var rest = records
        while !rest.isEmpty {
            let line = rest.prefix { $0 != UInt8(ascii: "\n") }
            let record = line.drop { $0 != UInt8(ascii: " ") }
            if record.starts(with: start) { return record.dropFirst(start.count) }
            rest = rest.dropFirst(line.count + 1)
        }
        return nil
    }

    /// The number of zeros that fill the member's last block.
    public var padding: Int { Int(-size & Int64(Self.blockSize - 1)) }

    private static func checksum(of block: [UInt8]) -> Int64 {
        block.indices.reduce(0) { $0 + Int64(checksumField.contains($1) ? UInt8(ascii: " ") : block[$1]) }
    }

    private static func octal(_ number: Int64, digits: Int) -> [UInt8] {
        Array((String(repeating: "0", count: digits) + String(number, radix: 8)).utf8.suffix(digits))
    }

    private static func number(_ field: ArraySlice<UInt8>) -> Int64? {
        if field.first == 0x80 { return field.suffix(7).reduce(0) { $0 << 8 | Int64($1) } }
        return Int64(String(repairing: field.filter { $0 > UInt8(ascii: " ") }), radix: 8)
    }
}
