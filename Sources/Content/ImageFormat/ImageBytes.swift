import CorbelAPI
public import Effects

/// Random access to the bytes of an image, wherever it is: in a file, a slot or a registry.
public struct ImageBytes: Sendable {
    /// The size in bytes.
    public let size: Int64
    private let source: @Sendable (Range<Int64>) async throws -> [UInt8]

    /// - Parameter read: Returns the bytes in a range, which is not empty and lies within `size`.
    public init(size: Int64, read: @escaping @Sendable (Range<Int64>) async throws -> [UInt8]) {
        self.size = size
        source = read
    }

    /// Opens a file. Throws the `StatusError` `notFound` if there is none.
    public init(path: String, files: any FileReader) async throws {
        guard let entry = try await files.entry(at: path), entry.kind == .file else {
            throw StatusError(.notFound, "\(path) does not exist, or is not a regular file")
        }
        self.init(size: Int64(entry.size)) { try await files.read(path, at: $0.lowerBound, count: $0.count) }
    }

    /// Returns the bytes in a range. Throws `serviceUnavailable` if the source returns another number of them.
    public func read(_ range: Range<Int64>) async throws -> [UInt8] {
        try Task.checkCancellation()
        let bytes = range.isEmpty ? [] : try await source(range)
        guard bytes.count == range.count else {
            throw StatusError(
                .serviceUnavailable,
                "the image is truncated: it ends after \(range.lowerBound + Int64(bytes.count)) of \(size) bytes")
        }
        return bytes
    }

    /// Calls `body` with the bytes in a range, one MiB at a time.
    func forEachBlock(in range: Range<Int64>, _ body: ([UInt8]) -> Void) async throws {
        for start in stride(from: range.lowerBound, to: range.upperBound, by: 1 << 20) {
            body(try await read(start..<min(start + 1 << 20, range.upperBound)))
        }
    }
}
