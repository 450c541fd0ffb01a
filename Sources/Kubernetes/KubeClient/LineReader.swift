import Effects

/// Reads the lines of a body that arrives in chunks. An actor, because the start of the next line outlives a call.
actor LineReader {
    private var iterator: AsyncThrowingStream<[UInt8], any Error>.AsyncIterator?
    private var lines = JSONLines(limit: 16 << 20)

    init(_ body: AsyncThrowingStream<[UInt8], any Error>) { iterator = body.makeAsyncIterator() }

    /// Returns the next line that is not empty, without its end, or `nil` after the last one.
    func next() async throws -> [UInt8]? {
        while true {
            if let line = lines.next() { return line }
            guard let chunk = try await chunk() else { return nil }
            try lines.append(chunk)
        }
    }

    /// Returns the body as a whole instead of its lines, and stops reading once it reaches a limit.
    func body(limit: Int) async throws -> [UInt8] {
        var body: [UInt8] = []
        while body.count < limit, let chunk = try await chunk() { body += chunk }
        return body
    }

    private func chunk() async throws -> [UInt8]? {
        guard var iterator else { return nil }
        self.iterator = nil
        let chunk = try await iterator.next(isolation: self)
        self.iterator = iterator
        return chunk
    }
}
