import CorbelAPI
public import OCI

/// A part of a patch, which turns some ranges of an older image into some ranges of a newer one.
///
/// A patch is an OCI artifact with one layer for each segment. The layer is a Zstandard frame of the new ranges, with
/// the old ones as its prefix, both as ``UnpackedBlocks``. See `docs/decisions/image-files.md`.
public struct PatchSegment: Sendable, Hashable {
    /// The most bytes of the new image that one segment yields, and of the old image that it refers to. Unpacked, they
    /// take three or four times as much memory.
    static let targetLimit = 4 << 20
    static let referenceLimit = 10 << 20
    /// The most ranges of either kind.
    static let rangeLimit = 4096
    private static let targetsKey = "dev.corbel.patch.targets"
    private static let referencesKey = "dev.corbel.patch.references"

    /// The layer, whose annotations have the ranges.
    public let layer: Descriptor
    let targets: [Range<Int64>]
    let references: [Range<Int64>]

    init(frame: [UInt8], targets: [Range<Int64>], references: [Range<Int64>]) {
        func text(_ ranges: [Range<Int64>]) -> String {
            ranges.map { "\($0.lowerBound)+\($0.count)" }.joined(separator: ",")
        }
        var layer = Descriptor(mediaType: .imagePatch, of: frame)
        layer.annotations = [Self.targetsKey: text(targets), Self.referencesKey: text(references)]
        (self.layer, self.targets, self.references) = (layer, targets, references)
    }

    /// Returns `nil` for a layer that is no segment, or exceeds the limits.
    public init?(_ layer: Descriptor) {
        guard layer.mediaType == .imagePatch, layer.size <= Self.targetLimit,
            let targets = Self.ranges(layer.annotations[Self.targetsKey], limit: Self.targetLimit),
            let references = Self.ranges(layer.annotations[Self.referencesKey], limit: Self.referenceLimit)
        else { return nil }
        (self.layer, self.targets, self.references) = (layer, targets, references)
    }

    private static func ranges(_ text: String?, limit: Int) -> [Range<Int64>]? {
        guard let parts = text?.split(separator: ","), parts.count <= rangeLimit else { return nil }
        let ranges = parts.compactMap { part -> Range<Int64>? in
            let numbers = part.split(separator: "+").compactMap { Int64($0) }
            guard numbers.count == 2, (0..<1 << 48).contains(numbers[0]), (1...Int64(limit)).contains(numbers[1]) else {
                return nil
            }
            return numbers[0]..<numbers[0] + numbers[1]
        }
        return ranges.count == parts.count && ranges.byteCount <= limit ? ranges : nil
    }

    /// Returns the frame for the bytes of the targets and the references. It takes seconds.
    public static func encode(_ targets: [[UInt8]], given references: [[UInt8]]) throws -> [UInt8] {
        try Zstandard.compress(unpack(targets, isReversible: true), given: unpack(references, isReversible: false))
    }

    /// Returns the bytes of all targets, unverified. It takes about a second.
    func decode(_ frame: [UInt8], given references: [[UInt8]]) throws -> [UInt8] {
        let limit = targets.reduce(0) { $0 + UnpackedBlocks.limit(for: $1.count) }
        let prefix = Self.unpack(references, isReversible: false)
        return try UnpackedBlocks.pack(Zstandard.decompress(frame, given: prefix, limit: limit))
    }

    private static func unpack(_ ranges: [[UInt8]], isReversible: Bool) -> [UInt8] {
        ranges.reduce(into: []) { $0 += UnpackedBlocks.unpack($1, isReversible: isReversible) }
    }
}

extension [Range<Int64>] {
    var byteCount: Int { reduce(0) { $0 + $1.count } }
}

extension ImageBytes {
    func read(_ ranges: [Range<Int64>]) async throws -> [[UInt8]] {
        var parts: [[UInt8]] = []
        for range in ranges { parts.append(try await read(range)) }
        return parts
    }
}
