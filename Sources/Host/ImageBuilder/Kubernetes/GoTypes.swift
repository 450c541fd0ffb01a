import CorbelAPI

/// The types that a Go program decodes JSON into, read from the type information that its runtime needs for reflection.
///
/// No program of Kubernetes prints the fields of its configuration. Source: the package `internal/abi` of Go 1.19 and
/// later, for 64-bit little-endian ELF files. With any other layout, no structure is found.
struct GoTypes {
    private struct Segment {
        var address: Int
        var offset: Int
        var size: Int
    }

    private struct Member {
        var name: String
        /// The name in the tag `json`; `nil` without that tag.
        var key: String?
        var isEmbedded: Bool
        /// The offset of its type.
        var type: Int
    }

    private static let structKind = 25
    private static let memberSize = 24
    private static let depthLimit = 12

    private let bytes: [UInt8]
    /// The segments that are not executable.
    private var segments: [Segment] = []

    init(program: [UInt8]) {
        bytes = program
        guard program.starts(with: [0x7f, 0x45, 0x4c, 0x46, 2, 1]) else { return }
        for index in 0..<word(at: 56) & 0xffff {
            let header = (word(at: 32) & 0xffff_ffff) + index * 56
            let (isLoaded, isCode) = (word(at: header) & 0xffff_ffff == 1, word(at: header) >> 32 & 1 == 1)
            let segment = Segment(
                address: word(at: header + 16), offset: word(at: header + 8), size: word(at: header + 32))
            let isInFile = segment.offset <= bytes.count && segment.size <= bytes.count - segment.offset
            if isLoaded, !isCode, isInFile { segments.append(segment) }
        }
    }

    /// Returns, for each set of JSON keys, the first structure that has them all, as in `ProgramSchema.documents`.
    func structures(with wanted: [String: Set<String>]) -> JSONObject {
        var found: JSONObject = [:]
        for type in structureOffsets {
            let keys = Set(members(of: type).compactMap(\.key))
            for (name, required) in wanted where found[name] == nil && required.isSubset(of: keys) {
                found[name] = describe(type, depth: 0)
            }
        }
        return found
    }

    /// The offsets of everything that looks like the type of a structure with several members.
    private var structureOffsets: [Int] {
        var offsets: [Int] = []
        bytes.withUnsafeBytes { raw in
            for segment in segments {
                // A plain loop, since it runs millions of times, also in builds without optimization.
                var type = segment.offset + (-segment.address & 7)
                while type + 80 <= segment.offset + segment.size {
                    if raw[type + 23] & 0x1f == Self.structKind, word(at: type + 64) == word(at: type + 72),
                        (5...400).contains(word(at: type + 64))
                    {
                        offsets.append(type)
                    }
                    type += 8
                }
            }
        }
        return offsets
    }

    private func describe(_ type: Int, depth: Int) -> JSONValue {
        guard depth < Self.depthLimit else { return "any" }
        func element(at field: Int) -> JSONValue {
            pointer(at: type + field).map { describe($0, depth: depth + 1) } ?? "any"
        }
        switch kind(of: type) {
        case 1: return "bool"
        case 3...5: return "int32"
        case 2, 6, 7, 11: return "int64"
        case 8...10: return "uint32"
        case 13, 14: return "float"
        case 21: return ["*": element(at: 56)]
        case 22: return element(at: 48)
        case 23: return pointer(at: type + 48).map(kind) == 8 ? "string" : [element(at: 48)]
        case 24: return "string"
        case Self.structKind: return describe(members(of: type), depth: depth)
        default: return "any"
        }
    }

    /// A structure without keys decodes itself, as `metav1.Duration` and `resource.Quantity` do.
    private func describe(_ members: [Member], depth: Int) -> JSONValue {
        var fields: JSONObject = [:]
        for member in members where member.key != "-" {
            if let key = member.key, !key.isEmpty {
                fields[key] = describe(member.type, depth: depth + 1)
            } else if member.isEmbedded {
                for (key, type) in describe(member.type, depth: depth + 1).objectValue ?? [:] { fields[key] = type }
            }
        }
        if !fields.isEmpty { return .object(fields) }
        return members.map(\.name) == ["Duration"] ? "duration" : "any"
    }

    private func members(of type: Int) -> [Member] {
        guard let start = pointer(at: type + 56) else { return [] }
        var members: [Member] = []
        for index in 0..<min(word(at: type + 64), 400) {
            let field = start + index * Self.memberSize
            guard let record = pointer(at: field), let type = pointer(at: field + 8), record < bytes.count else {
                return []
            }
            let (name, end) = text(at: record + 1)
            let tag = bytes[record] & 2 == 0 ? "" : text(at: end).text
            let key = tag.firstRange(of: "json:\"").map {
                String(tag[$0.upperBound...].prefix { $0 != "," && $0 != "\"" })
            }
            members.append(Member(name: name, key: key, isEmbedded: bytes[record] & 8 != 0, type: type))
        }
        return members
    }

    /// Reads a text that starts with its length, a varint of one or two bytes.
    private func text(at offset: Int) -> (text: String, end: Int) {
        let header = word(at: offset) & 0xffff
        let (length, start) =
            header & 0x80 == 0 ? (header & 0x7f, offset + 1) : (header & 0x7f | (header >> 8) << 7, offset + 2)
        guard start + length <= bytes.count else { return ("", offset) }
        return (String(repairing: bytes[start..<start + length]), start + length)
    }

    private func kind(of type: Int) -> Int { word(at: type + 23) & 0x1f }

    /// Returns the offset in the file that the address at `offset` refers to.
    private func pointer(at offset: Int) -> Int? {
        let address = word(at: offset)
        return segments.first { address >= $0.address && address - $0.address < $0.size }
            .map { address - $0.address + $0.offset }
    }

    /// Returns 63 bits, so that no value is negative; 0 outside the file.
    private func word(at offset: Int) -> Int {
        guard offset >= 0, offset <= bytes.count - 8 else { return 0 }
        return bytes.withUnsafeBytes { $0.loadUnaligned(fromByteOffset: offset, as: Int.self) } & .max
    }
}
