import CorbelAPI
import Digests
import Effects

/// Copies and hashes files of any size in chunks.
struct FileCopier: Sendable {
    private static let chunkSize = 1 << 20

    let files: any FileStore

    /// Copies a file durably, replacing any existing one and creating its directory, and returns its manifest entry
    /// under `path`. Only files smaller than a chunk are written atomically.
    func copy(_ source: String, to target: String, as path: String) async throws -> BackupManifest.File {
        try await files.makeDirectory(String(target[..<(target.lastIndex(of: "/") ?? target.endIndex)]), mode: 0o700)
        if let size = try await files.entry(at: source)?.size, size < Self.chunkSize {
            let bytes = try await files.read(source, limit: Self.chunkSize)
            try await files.writeDurably(target, bytes, mode: 0o600)
            return .init(path: path, bytes: Int64(bytes.count), sha256: SHA256Digest.hexadecimal(of: bytes))
        }
        try await files.remove(target)
        try await files.appendLazily(target, [], mode: 0o600)
        let copied = try await read(source, as: path) { try await files.appendLazily(target, $0, mode: 0o600) }
        try await files.synchronize(target)
        return copied
    }

    /// Returns the size and the digest of a file, as a manifest entry under `path`.
    func describe(_ file: String, as path: String) async throws -> BackupManifest.File {
        try await read(file, as: path) { _ in }
    }

    private func read(
        _ file: String, as path: String, _ consume: ([UInt8]) async throws -> Void
    ) async throws -> BackupManifest.File {
        var digest = SHA256Digest()
        var offset: Int64 = 0
        while true {
            try Task.checkCancellation()
            let bytes = try await files.read(file, at: offset, count: Self.chunkSize)
            if bytes.isEmpty { return .init(path: path, bytes: offset, sha256: digest.hexadecimal) }
            digest.update(bytes)
            try await consume(bytes)
            offset += Int64(bytes.count)
        }
    }
}
