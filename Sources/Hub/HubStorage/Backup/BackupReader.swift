import ContentStore
import CorbelAPI
import Digests
import Effects
import OCI
public import PKI

/// Reads what a ``BackupWriter`` has produced, once. Errors about the content are `invalid`, and name the backup.
public struct BackupReader {
    private static let chunkSize = 1 << 20

    public private(set) var manifest = BackupManifest()
    private let location: String
    private let content: ByteStream
    private let key: RecoveryKey
    private var decryptor: AgeDecryptor?
    private var plain: ArraySlice<UInt8> = []
    private var lastDirectory = ""

    /// Reads the manifest.
    init(_ content: ByteStream, at location: String, key: RecoveryKey) async throws {
        self.location = location
        self.content = content
        self.key = key
        decryptor = AgeDecryptor(.identity(key.identity))
        guard let header = try await nextHeader(), header.name == BackupManifest.name
        else { throw invalid("it is not a backup of a hub") }
        manifest = BackupManifest(json: try JSONValue(parsing: try await smallContent(of: header)))
        guard manifest.version == BackupManifest.currentVersion else {
            throw StatusError(
                unsupported:
                    "\(location): it has the format \(manifest.version): restore it with Corbel \(manifest.corbel)")
        }
    }

    public init(_ name: String, in storage: BackupStorage, key: RecoveryKey) async throws {
        try await self.init(try await storage.read(name), at: storage.root + name, key: key)
    }

    /// Reads all files, and compares those of the registry with their digests. Large files and those of the registry
    /// are not flushed.
    ///
    /// - Parameter target: Returns the path to which a file is written; `nil` to only read it.
    mutating func unpack(to files: any FileStore, _ target: (String) -> String?) async throws -> BackupReport {
        var report = BackupReport(manifest, at: location)
        var missing: Set = ["VERSION", BackupManifest.store, "pki/ca.pem", "pki/ca.key"]
        while let header = try await nextHeader() {
            let parts = header.name.utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
                .map { String(repairing: $0) }
            // Prevents path traversal.
            guard
                missing.remove(header.name) != nil
                    || parts.count > 1 && ["audit", "pki", "registry"].contains(parts[0]),
                parts.allSatisfy({ !$0.isEmpty && $0.utf8.first != UInt8(ascii: ".") })
            else { throw invalid("\(header.name.debugDescription) is not a file of a backup") }
            let digest = try await copy(header, to: target(header.name), files: files)
            let isNamedByDigest = parts.starts(with: ["registry", "blobs"]) || parts.dropLast().last == "_manifests"
            if isNamedByDigest, parts.last != digest { report.addDamaged(header.name) }
            if parts.starts(with: ["registry", "blobs"]) {
                report.blobs.insert(parts.dropFirst().joined(separator: "/").hashValue)
            }
            report.files += 1
            report.bytes += header.size
        }
        // Only the last chunk shows that nothing was cut off or appended.
        while try await fill() { plain = [] }
        if let name = missing.min() { throw invalid("it lacks \(name)") }
        return report
    }

    /// Returns the digest of the file.
    private mutating func copy(_ header: TarHeader, to path: String?, files: any FileStore) async throws -> String {
        if let path {
            let directory = String(path[..<(path.utf8.lastIndex(of: UInt8(ascii: "/")) ?? path.endIndex)])
            if directory != lastDirectory { try await files.makeDirectory(directory, mode: 0o700) }
            lastDirectory = directory
            if header.name.hasPrefix("pki/") || header.name == "VERSION" {
                // A hub and a repeated restore read these, so an interruption must not leave a part of one.
                let bytes = try await smallContent(of: header)
                try await files.writeDurably(path, bytes, mode: 0o600)
                return SHA256Digest.hexadecimal(of: bytes)
            }
            if try await files.exists(path) { try await files.remove(path) }
        }
        var (digest, remaining) = (SHA256Digest(), header.size)
        repeat {
            let chunk = try await take(Int(min(remaining, Int64(Self.chunkSize))))
            digest.update(chunk)
            if let path { try await files.appendLazily(path, chunk, mode: 0o600) }
            remaining -= Int64(chunk.count)
        } while remaining > 0
        _ = try await take(header.padding)
        return digest.hexadecimal
    }

    /// Returns `nil` at the end of the archive.
    private mutating func nextHeader() async throws -> TarHeader? {
        let block = try await take(TarHeader.blockSize)
        if block.allSatisfy({ $0 == 0 }) { return nil }
        var header = TarHeader(block)
        if let long = header, long.type == BackupWriter.longNameType, long.size <= 4096 {
            let name = try await smallContent(of: long).prefix { $0 != 0 }
            header = TarHeader(try await take(TarHeader.blockSize))
            header?.name = String(repairing: name)
        }
        guard header?.type == "0" else { throw invalid("it is not a backup of a hub") }
        return header
    }

    private mutating func smallContent(of header: TarHeader) async throws -> [UInt8] {
        guard header.size <= Self.chunkSize else { throw invalid("\(header.name.debugDescription) is over 1 MiB") }
        return try await take(Int(header.size) + header.padding).dropLast(header.padding)
    }

    private mutating func take(_ count: Int) async throws -> [UInt8] {
        while plain.count < count {
            guard try await fill() else { throw invalid("it is incomplete") }
        }
        defer { plain = plain.dropFirst(count) }
        return Array(plain.prefix(count))
    }

    /// Decrypts more bytes; `false` if there are none.
    private mutating func fill() async throws -> Bool {
        guard var next = decryptor.take() else { return false }
        let chunk = try await content.nextChunk()
        try Task.checkCancellation()
        do {
            plain = (Array(plain) + (try chunk.map { try next.update($0) } ?? next.finish()))[...]
        } catch let error as StatusError {
            let problem = error.message.replacing(key.identity.recipient.description, with: key.description)
            throw error.isUnsupported ? StatusError(unsupported: "\(location): \(problem)") : invalid(problem)
        }
        if chunk != nil { decryptor = next }
        return true
    }

    private func invalid(_ problem: String) -> StatusError { StatusError(.invalid, "\(location): \(problem)") }
}
