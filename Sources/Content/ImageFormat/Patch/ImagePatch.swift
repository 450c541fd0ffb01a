public import CorbelAPI
public import OCI

/// A patch as a host applies it, while it assembles an ``ImageDelta``. It decodes one segment at a time.
public actor ImagePatch {
    /// Returns the verified content of a layer.
    public typealias Load = @Sendable (Descriptor) async throws -> [UInt8]
    /// Runs a computation of about a second.
    public typealias Compute = @Sendable (@escaping @Sendable () throws -> [UInt8]) async throws -> [UInt8]

    /// The number of missing bytes below which a patch is not worth computing.
    public static let threshold: Int64 = 16 << 20

    /// The bytes that a download with this patch takes, including the chunks that the patch leaves out.
    public nonisolated let fetchedBytes: Int64
    /// Why the patch is no longer used; `nil` while it is.
    public private(set) var failure: StatusError?

    private let segments: [PatchSegment]
    private let base: ImageBytes
    private let index: ChunkIndex
    private let load: Load
    private let compute: Compute
    /// The ranges that the last segment has yielded.
    private var decoded: [(range: Range<Int64>, bytes: ArraySlice<UInt8>)] = []

    /// Keeps the segments that are smaller than what `delta` would fetch in their place.
    ///
    /// - Parameter base: The image that the patch was computed from.
    public init(
        _ layers: [Descriptor], from base: ImageBytes, for delta: ImageDelta, load: @escaping Load,
        compute: @escaping Compute = { try $0() }
    ) {
        let missing = delta.missingRanges
        let savings = layers.compactMap(PatchSegment.init).map { segment in
            let replaced = segment.targets.flatMap { target in missing.map { $0.clamped(to: target) } }
            return (segment: segment, bytes: Int64(replaced.byteCount) - segment.layer.size)
        }.filter { $0.bytes > 0 }
        segments = savings.map { $0.segment }
        fetchedBytes = savings.reduce(delta.fetchedBytes) { $0 - $1.bytes }
        index = delta.index
        self.base = base
        self.load = load
        self.compute = compute
    }

    /// Returns the first bytes of a range, verified; `nil` if they have to be fetched.
    func bytes(startOf range: Range<Int64>) async throws -> [UInt8]? {
        let start = range.lowerBound
        guard failure == nil, let segment = segments.first(where: { $0.targets.contains { $0.contains(start) } })
        else { return nil }
        do {
            if !decoded.contains(where: { $0.range.contains(start) }) { try await decode(segment) }
        } catch let error as StatusError where !error.isTransient && error.connectionFailure == nil {
            failure = error
            return nil
        }
        return decoded.first { $0.range.contains(start) }.map {
            Array($0.bytes.dropFirst(Int(start - $0.range.lowerBound)).prefix(range.count))
        }
    }

    /// Returns a range up to the next bytes that the patch yields.
    func unpatched(startOf range: Range<Int64>) -> Range<Int64> {
        let starts = failure == nil ? segments.flatMap(\.targets).map(\.lowerBound) : []
        let next = starts.filter { $0 > range.lowerBound && $0 < range.upperBound }.min()
        return range.lowerBound..<(next ?? range.upperBound)
    }

    private func decode(_ segment: PatchSegment) async throws {
        decoded = []
        guard segment.references.allSatisfy({ $0.upperBound <= base.size }),
            let references = try? await base.read(segment.references)
        else { throw StatusError(.notAcceptable, "the older image cannot be read") }
        let frame = try await load(segment.layer)
        var rest = try await compute { try segment.decode(frame, given: references) }[...]
        decoded = try segment.targets.map { range in
            defer { rest = rest.dropFirst(range.count) }
            let bytes = rest.prefix(range.count)
            guard bytes.count == range.count, index.verifies(bytes, at: range) else {
                throw StatusError(
                    .notAcceptable, "the result is wrong: the older image is damaged, or this host's zlib differs")
            }
            return (range, bytes)
        }
    }
}
