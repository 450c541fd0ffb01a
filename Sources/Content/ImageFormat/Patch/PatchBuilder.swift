/// Computes the ``PatchSegment``s for those chunks of an image that an older one lacks.
///
/// Each segment refers to the parts of the older image that resemble it most, whatever their files are called.
public struct PatchBuilder: Sendable {
    /// The size of the parts that are compared, in bytes.
    private static let partSize: Int64 = 256 << 10
    /// How many parts are sampled at a time.
    private static let batchSize = 32
    /// The most fingerprints of an older image, which take about 100 MB. A usual image of 2 GB has that many.
    private static let fingerprintLimit = 3_000_000

    /// Runs ``fingerprints(of:)`` for each of several parts. Like ``encode``, it computes on untrusted bytes.
    public var sample: @Sendable ([[UInt8]]) async throws -> [[UInt8]] = { $0.map(PatchBuilder.fingerprints) }
    /// Runs ``PatchSegment/encode(_:given:)``.
    public var encode: @Sendable ([[UInt8]], [[UInt8]]) async throws -> [UInt8] = {
        try PatchSegment.encode($0, given: $1)
    }

    public init() {}

    /// Returns whether a patch can be much smaller than the chunks of an image: whether it is compressed with gzip.
    public static func supports(_ image: ImageFile) async throws -> Bool {
        // The field `compressor` of the superblock.
        try await image.bytes.read(20..<22) == [1, 0]
    }

    /// Calls `emit` with each segment that is worth its while, and with its frame.
    public func build(
        to new: ImageFile, from old: ImageBytes, emit: (PatchSegment, [UInt8]) async throws -> Void
    ) async throws {
        let parts = stride(from: 0, to: old.size, by: Int(Self.partSize)).map { $0..<min($0 + Self.partSize, old.size) }
        var places: [UInt32: Int32] = [:]
        for start in stride(from: 0, to: parts.count, by: Self.batchSize) {
            let samples = try await sample(old.read(Array(parts[start...].prefix(Self.batchSize))))
            for (part, sample) in zip(start..., samples) where places.count < Self.fingerprintLimit {
                for fingerprint in Self.numbers(in: sample) { places[fingerprint] = Int32(part) }
            }
        }
        for targets in Self.groups(of: try await ImageDelta(to: new, from: [old]).missingChunks) {
            let bytes = try await new.bytes.read(targets)
            let votes = Set(try await sample(bytes).flatMap(Self.numbers)).compactMap { places[$0] }
            let references = Self.joined(Self.mostFrequent(votes).map { parts[Int($0)] })
            let frame = try await encode(bytes, old.read(references))
            guard frame.count < targets.byteCount / 20 * 19 else { continue }
            try await emit(PatchSegment(frame: frame, targets: targets, references: references), frame)
        }
    }

    /// Returns four bytes for about every 2 KiB of a part's unpacked content. Each stands for the 50 bytes before a
    /// place that depends only on them (a Gear hash), so equal content has equal fingerprints wherever it is.
    public static func fingerprints(of part: [UInt8]) -> [UInt8] {
        var (hash, found) = (UInt64(0), Set<UInt32>())
        let gears = gears
        for byte in UnpackedBlocks.unpack(part, isReversible: false) {
            hash = hash << 1 &+ gears[Int(byte)]
            if hash >> 53 == 0 { found.insert(UInt32(truncatingIfNeeded: hash >> 21)) }
        }
        // The limit bounds the table of a large image, even if its content was made to have many.
        return found.sorted().prefix(part.count / 256).flatMap { withUnsafeBytes(of: $0.bigEndian) { Array($0) } }
    }

    /// A well-mixed number for each byte, by SplitMix64.
    private static let gears = (1...256).map { (index: UInt64) -> UInt64 in
        var value = index &* 0x9E37_79B9_7F4A_7C15
        value = (value ^ value >> 30) &* 0xBF58_476D_1CE4_E5B9
        value = (value ^ value >> 27) &* 0x94D0_49BB_1331_11EB
        return value ^ value >> 31
    }

    private static func numbers(in sample: [UInt8]) -> [UInt32] {
        stride(from: 0, to: sample.count, by: 4).map { UInt32(sample[$0...].prefix(4).bigEndianValue) }
    }

    /// Returns the parts with the most votes that fit into a segment's references, in the order of the image.
    private static func mostFrequent(_ votes: [Int32]) -> [Int32] {
        let counts = Dictionary(votes.map { ($0, 1) }, uniquingKeysWith: +)
        let ranked = counts.sorted { ($0.value, $0.key) > ($1.value, $1.key) }
        return ranked.prefix(PatchSegment.referenceLimit / Int(partSize)).map(\.key).sorted()
    }

    /// Divides chunks into the targets of segments.
    private static func groups(of chunks: [Range<Int64>]) -> [[Range<Int64>]] {
        var (groups, size) = ([[Range<Int64>]](), PatchSegment.targetLimit)
        for chunk in chunks {
            if size + chunk.count > PatchSegment.targetLimit || groups.last?.count == PatchSegment.rangeLimit {
                groups.append([])
                size = 0
            }
            groups[groups.count - 1].append(chunk)
            size += chunk.count
        }
        return groups.map(joined)
    }

    private static func joined(_ ranges: [Range<Int64>]) -> [Range<Int64>] {
        ranges.reduce(into: []) { joined, range in
            guard let last = joined.last, last.upperBound == range.lowerBound else { return joined.append(range) }
            joined[joined.count - 1] = last.lowerBound..<range.upperBound
        }
    }
}
