/// How to put an image together from the chunks of other images that are at hand, its *seeds*, and ranges of the
/// image itself.
public struct ImageDelta: Sendable {
    /// A place in a seed.
    struct Location: Sendable, Hashable {
        var seed: Int
        var offset: Int64
    }

    /// Consecutive chunks that are read at once.
    struct Step: Sendable, Hashable {
        /// Their positions in the index.
        var chunks: Range<Int>
        /// Their offsets in the image.
        var range: Range<Int64>
        /// Where a seed has them; `nil` if they are fetched.
        var source: Location?
    }

    /// The most bytes that are read from a seed at once.
    private static let copyLimit = 1 << 20
    /// The most bytes that are fetched although a seed has them, to save a request.
    private static let gapLimit = 16 << 10

    let index: ChunkIndex
    let seeds: [ImageBytes]
    let steps: [Step]
    /// The rest of the image after its last chunk.
    let trailer: [UInt8]
    /// The position of the seed of the same kind that has most of the image: the base of an ``ImagePatch``.
    public let closestSeed: Int?

    /// Reads the indexes of `image` and of the seeds. A seed without a readable index is left out.
    public init(to image: ImageFile, from seeds: [ImageBytes]) async throws {
        let (index, trailer) = try await image.trailer()
        let wanted = Set(index.chunks.map(\.id))
        var locations: [ChunkIndex.Chunk.ID: Location] = [:]
        var closest: (seed: Int, bytes: Int)?
        for (number, seed) in seeds.enumerated() {
            guard let file = try? await ImageFile(seed), let offered = try? await file.trailer().index else { continue }
            let shared = offered.chunks.filter { wanted.contains($0.id) }
            for chunk in shared where locations[chunk.id] == nil {
                locations[chunk.id] = Location(seed: number, offset: chunk.range.lowerBound)
            }
            let (bytes, header) = (shared.map(\.range).byteCount, image.header)
            let isAlike = file.header.kind == header.kind && file.header.architecture == header.architecture
            if isAlike, bytes > closest?.bytes ?? -1 { closest = (number, bytes) }
        }
        closestSeed = closest?.seed
        self.index = index
        self.seeds = seeds
        self.trailer = trailer
        steps = Self.steps(for: index.chunks, with: locations)
    }

    /// The number of bytes to fetch, including the trailer.
    public var fetchedBytes: Int64 { Int64(fetches.reduce(trailer.count) { $0 + $1.range.count }) }

    var missingRanges: [Range<Int64>] { fetches.map(\.range) }
    var missingChunks: [Range<Int64>] { fetches.flatMap { index.chunks[$0.chunks].map(\.range) } }

    private var fetches: [Step] { steps.filter { $0.source == nil } }

    private static func steps(
        for chunks: [ChunkIndex.Chunk], with locations: [ChunkIndex.Chunk.ID: Location]
    ) -> [Step] {
        var steps: [Step] = []
        for (position, chunk) in chunks.enumerated() {
            var step = Step(chunks: position..<position + 1, range: chunk.range, source: locations[chunk.id])
            if step.source == nil, steps.count >= 2, steps[steps.count - 2].source == nil,
                steps[steps.count - 1].range.count <= gapLimit
            {
                steps.removeLast()
            }
            if let last = steps.last, continues(last, with: step) {
                step = Step(
                    chunks: last.chunks.lowerBound..<step.chunks.upperBound,
                    range: last.range.lowerBound..<step.range.upperBound, source: last.source)
                steps.removeLast()
            }
            steps.append(step)
        }
        return steps
    }

    private static func continues(_ step: Step, with next: Step) -> Bool {
        guard let source = step.source else { return next.source == nil }
        return next.source == Location(seed: source.seed, offset: source.offset + Int64(step.range.count))
            && step.range.count + next.range.count <= copyLimit
    }
}
