public import ContentStore
import CorbelAPI

extension ImageDelta {
    /// Returns the bytes of the image in a range.
    public typealias Fetch = @Sendable (Range<Int64>) async throws -> ByteStream

    /// Returns the image's bytes from `offset` on. Chunks from seeds are verified, and fetched if they are damaged; the
    /// caller verifies the whole. The stream throws `serviceUnavailable` if a fetched range ends early.
    ///
    /// - Parameter patch: Yields missing chunks in place of `fetch`, as far as it can.
    public func bytes(from offset: Int64, patch: ImagePatch? = nil, fetch: @escaping Fetch) -> ByteStream {
        let assembly = Assembly(self, from: offset, patch: patch, fetch: fetch)
        return ByteStream(unfolding: { try await assembly.next() })
    }

    /// Returns the bytes of a step from its seed; `nil` if it has none, or if they are unreadable or damaged.
    fileprivate func copy(_ step: Step) async -> [UInt8]? {
        guard let source = step.source,
            let bytes = try? await seeds[source.seed].read(source.offset..<source.offset + Int64(step.range.count))
        else { return nil }
        let isIntact = index.chunks[step.chunks].allSatisfy { chunk in
            let start = Int(chunk.range.lowerBound - step.range.lowerBound)
            return ChunkIndex.Chunk.ID(of: Array(bytes[start..<start + chunk.range.count])) == chunk.id
        }
        return isIntact ? bytes : nil
    }
}

/// Performs the steps of a delta in order, each when its bytes are asked for.
private actor Assembly {
    private let delta: ImageDelta
    private let patch: ImagePatch?
    private let fetch: ImageDelta.Fetch
    private var steps: ArraySlice<ImageDelta.Step>
    /// The offset of the next byte.
    private var position: Int64
    /// The range that is being received, and the offset of its end.
    private var response: (bytes: ByteStream, end: Int64)?

    init(_ delta: ImageDelta, from offset: Int64, patch: ImagePatch?, fetch: @escaping ImageDelta.Fetch) {
        self.patch = patch
        self.delta = delta
        self.fetch = fetch
        steps = delta.steps[...]
        position = offset
    }

    func next() async throws -> [UInt8]? {
        let bytes = try await read()
        position += Int64(bytes.count)
        return bytes.isEmpty ? nil : bytes
    }

    private func read() async throws -> [UInt8] {
        while true {
            if let received = try await receive() { return received }
            steps = steps.drop { $0.range.upperBound <= position }
            guard let step = steps.first else {
                return Array(delta.trailer.dropFirst(Int(position - delta.index.end)))
            }
            let rest = position..<step.range.upperBound
            if let copied = await delta.copy(step) { return Array(copied.suffix(rest.count)) }
            try Task.checkCancellation()
            if let patched = try await patch?.bytes(startOf: rest) { return patched }
            let range = await patch?.unpatched(startOf: rest) ?? rest
            response = (try await fetch(range), range.upperBound)
        }
    }

    /// Returns the next bytes of the response; `nil` once it is complete.
    private func receive() async throws -> [UInt8]? {
        guard let (bytes, end) = response else { return nil }
        if let chunk = try await bytes.nextChunk() { return chunk }
        guard position == end else {
            throw StatusError(.serviceUnavailable, "the download is truncated: it ends at byte \(position), not \(end)")
        }
        response = nil
        return nil
    }
}
