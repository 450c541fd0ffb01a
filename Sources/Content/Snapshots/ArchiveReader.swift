import ContentStore
import CorbelAPI
import OCI
import PKI

/// Decrypts and expands an archive, and returns its files in order. Anybody can encrypt to a public key, so the archive
/// is not trusted: it may contain only a bounded number of regular files, with plain relative names.
struct ArchiveReader {
    /// Room for a file for each layer.
    private static let fileLimit = 4200

    private let source: ByteStream
    /// `nil` once the source has ended.
    private var decryptor: AgeDecryptor?
    private var compressed: [UInt8] = []
    private var expanded: ArraySlice<UInt8> = []
    /// What is left of the current file.
    private var remaining: (bytes: Int64, padding: Int) = (0, 0)
    /// The names of the files so far.
    private(set) var names: Set<String> = []

    init(_ source: ByteStream, key: AgeKey) {
        self.source = source
        decryptor = AgeDecryptor(key)
    }

    /// Starts the next file, once the current one has been read. Returns `nil` at the authenticated end of the archive.
    mutating func nextFile() async throws -> TarHeader? {
        _ = try await read(remaining.padding)
        let block = try await read(TarHeader.blockSize)
        if block.allSatisfy({ $0 == 0 }) {
            while try await decrypt() { compressed = [] }
            return nil
        }
        guard let header = TarHeader(block), header.type == "0", names.count < Self.fileLimit,
            header.name.wholeMatch(of: /\w[\w.-]*(?:\/\w[\w.-]*)*/) != nil, names.insert(header.name).inserted
        else { throw StatusError(.invalid, "the archive has a member that is not a file of a snapshot") }
        remaining = (header.size, header.padding)
        return header
    }

    /// Returns the next bytes of the current file, at most `limit`; none at its end.
    mutating func content(limit: Int) async throws -> [UInt8] {
        let bytes = try await read(Int(min(remaining.bytes, Int64(limit))))
        remaining.bytes -= Int64(bytes.count)
        return bytes
    }

    private mutating func read(_ count: Int) async throws -> [UInt8] {
        var bytes: [UInt8] = []
        while bytes.count < count {
            if expanded.isEmpty { expanded = try await nextBlock()[...] }
            let part = expanded.prefix(count - bytes.count)
            bytes += part
            expanded = expanded.dropFirst(part.count)
        }
        return bytes
    }

    private mutating func nextBlock() async throws -> [UInt8] {
        while true {
            if let block = try GzipBlocks.expandFirst(of: &compressed) { return block }
            guard try await decrypt() else { throw StatusError(.invalid, "the archive is damaged: it ends early") }
        }
    }

    /// Returns `false` if there is nothing left to decrypt.
    private mutating func decrypt() async throws -> Bool {
        guard decryptor != nil else { return false }
        if let chunk = try await source.nextChunk() {
            compressed += try decryptor?.update(chunk) ?? []
        } else {
            compressed += try decryptor?.finish() ?? []
            decryptor = nil
        }
        return true
    }
}
