import Effects
import OCI

/// Writes a tar archive as a stream.
struct TarWriter {
    private let path: String
    private let files: any FileStore
    private var buffer: [UInt8] = []

    /// - Parameter path: A file that does not exist.
    init(path: String, files: any FileStore) {
        self.path = path
        self.files = files
    }

    mutating func add(_ name: String, _ bytes: [UInt8]) async throws {
        try await add(TarHeader(name: name, size: Int64(bytes.count))) { try await $0.write(bytes) }
    }

    /// - Parameter content: Writes as many bytes as the header states.
    mutating func add(_ header: TarHeader, content: (inout TarWriter) async throws -> Void) async throws {
        try await write(header.block)
        try await content(&self)
        try await write([UInt8](repeating: 0, count: header.padding))
    }

    mutating func write(_ bytes: [UInt8]) async throws {
        buffer += bytes
        guard buffer.count >= 4 << 20 else { return }
        try await files.appendLazily(path, buffer, mode: 0o644)
        buffer.removeAll(keepingCapacity: true)
    }

    /// Ends the archive, and makes it durable.
    func finish() async throws {
        try await files.append(path, buffer + [UInt8](repeating: 0, count: 2 * TarHeader.blockSize), mode: 0o644)
    }
}
