import CorbelAPI

/// What a boot disk has to be like: `install.diskSelector`. A disk has to match every field that is set.
public struct DiskSelector: Sendable, Hashable {
    /// The texts by which a disk is selected. Case does not matter, and `*` stands for any characters.
    public enum Label: String, Sendable, CaseIterable {
        case serial, model, wwid
    }

    public enum DiskType: String, Sendable, CaseIterable {
        case nvme, ssd, hdd
    }

    public var patterns: [Label: String] = [:]
    /// The size in GB of 10^9 bytes, rounded as the installer's table shows it.
    public var gigabytes = 0...Int64.max
    public var type: DiskType?

    /// Reads the value of `install.diskSelector`, and adds an error for each invalid key.
    init(_ reader: FieldReader, _ errors: inout [FieldError]) {
        let keys = Label.allCases.map(\.rawValue) + ["size", "type"]
        reader.rejectUnknownKeys(keys, &errors)
        if reader.json.objectValue != nil, keys.allSatisfy({ reader.child($0) == nil }) {
            errors.append(.required(reader.path, "set at least one of \(keys.joined(separator: ", "))"))
        }
        for label in Label.allCases {
            patterns[label] = reader.text(label.rawValue, &errors)
            guard let text = patterns[label], !(1...200).contains(text.count) else { continue }
            errors.append(.invalid("\(reader.path).\(label.rawValue)", .string(text), "must have 1 to 200 characters"))
        }
        if let size = reader.child("size") {
            if let range = size.json.stringValue.flatMap(Self.range) {
                gigabytes = range
            } else {
                let detail = #"must be a size in GB or TB, such as 480GB, "<= 500GB" or ">= 1.9TB""#
                errors.append(.invalid(size.path, size.json, detail))
            }
        }
        guard let text = reader.text("type", &errors) else { return }
        type = DiskType(rawValue: text)
        if type == nil {
            let supported = DiskType.allCases.map(\.rawValue)
            errors.append(.notSupported("\(reader.path).type", .string(text), supported: supported))
        }
    }

    private static func range(_ text: String) -> ClosedRange<Int64>? {
        guard let parts = text.wholeMatch(of: /([<>]=?)? *([0-9]{1,6}(?:\.[0-9]{1,3})?) *(GB|TB)/),
            let number = Double(parts.2)
        else { return nil }
        let size = Int64(number * (parts.3 == "TB" ? 1000 : 1) + 0.5)
        return switch parts.1 ?? "" {
        case "<": 0...max(0, size - 1)
        case "<=": 0...size
        case ">": (size + 1)...Int64.max
        case ">=": size...Int64.max
        default: size...size
        }
    }

    /// Throws the `StatusError` `invalid` unless a disk of this size or more can match.
    public func require(gigabytes least: Int64) throws {
        guard gigabytes.upperBound < least else { return }
        throw StatusError(
            .invalid,
            "install.diskSelector.size allows at most \(gigabytes.upperBound) GB, but the boot disk needs "
                + "over \(least) GB: raise it, or lower install.system.size")
    }

    /// Whether a disk's labels, its size in GB and its type are as described.
    public func matches(labels: [Label: String], gigabytes: Int64, type: DiskType) -> Bool {
        self.gigabytes.contains(gigabytes) && (self.type ?? type) == type
            && patterns.allSatisfy { label, pattern in labels[label].map { Self.matches($0, pattern) } ?? false }
    }

    private static func matches(_ text: String, _ pattern: String) -> Bool {
        let parts = pattern.lowercased().split(separator: "*", omittingEmptySubsequences: false)
        var rest = Substring(text.lowercased())
        guard parts.count > 1 else { return rest == parts[0] }
        guard rest.hasPrefix(parts[0]) else { return false }
        rest = rest.dropFirst(parts[0].count)
        for part in parts.dropFirst().dropLast() where !part.isEmpty {
            guard let found = rest.firstRange(of: part) else { return false }
            rest = rest[found.upperBound...]
        }
        return rest.hasSuffix(parts[parts.count - 1])
    }
}
