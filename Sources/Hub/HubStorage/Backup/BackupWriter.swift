import ContentStore
import CorbelAPI
import Effects
import OCI
import PKI
import Storage

/// Produces a backup piece by piece: a tar archive in the age format, which `age --decrypt | tar -x` unpacks.
actor BackupWriter {
    /// A file of the backup. `open` throws `notFound` if it has been deleted since it was listed.
    struct Member: Sendable {
        var name: String
        var size: Int64
        var open: @Sendable () async throws -> ByteStream
    }

    /// Something to add. It is listed only when it is its turn, so that the names of all files are never in memory.
    enum Part: Sendable {
        case member(Member)
        case group(@Sendable () async throws -> [Part])
    }

    /// The type of GNU tar's member that has the name of the next one.
    static let longNameType: Character = "L"
    private static let chunkSize = 1 << 20

    /// The next one is last.
    private var parts: [Part]
    private var current: (header: TarHeader, content: ByteStream)?
    private var written: Int64 = 0
    private var plain: [UInt8] = []
    private var encryptor: AgeEncryptor
    private var header: [UInt8]?
    private var isFinished = false

    private init(_ parts: [Part], key: RecoveryKey) throws {
        let encryptor = try AgeEncryptor(to: key.identity.recipient)
        self.parts = parts.reversed()
        header = encryptor.header
        self.encryptor = encryptor
    }

    static func stream(of parts: [Part], key: RecoveryKey) throws -> ByteStream {
        let writer = try BackupWriter(parts, key: key)
        return ByteStream(unfolding: { try await writer.next() })
    }

    private func next() async throws -> [UInt8]? {
        if let header = header.take() { return header }
        guard !isFinished else { return nil }
        plain = []
        while plain.count < Self.chunkSize {
            try Task.checkCancellation()
            if let current {
                try await copyChunk(of: current.header, from: current.content)
            } else if let part = parts.popLast() {
                switch part {
                case .member(let member): try await start(member)
                case .group(let list): parts += try await list().reversed()
                }
            } else {
                isFinished = true
                pad(2 * TarHeader.blockSize)
                return try encryptor.update(plain) + encryptor.finish()
            }
        }
        return try encryptor.update(plain)
    }

    private func start(_ member: Member) async throws {
        guard let (content, start) = try await Self.open(member) else { return }
        let name = Array(member.name.utf8)
        if name.count > 100 {
            var long = TarHeader(name: "@LongLink", size: Int64(name.count))
            long.type = Self.longNameType
            plain += long.block + name
            pad(long.padding)
        }
        // A small file may have been replaced since it was listed.
        let isWhole = start.count < Self.chunkSize
        let header = TarHeader(name: member.name, size: isWhole ? Int64(start.count) : member.size)
        plain += header.block + start
        written = Int64(start.count)
        if isWhole { pad(header.padding) } else { current = (header, content) }
    }

    /// Returns the first chunk of a member, and its rest; `nil` if it has been deleted or collected.
    private static func open(_ member: Member) async throws -> (ByteStream, [UInt8])? {
        do {
            let content = try await member.open()
            var start: [UInt8] = []
            while start.count < chunkSize, let chunk = try await content.nextChunk() { start += chunk }
            try Task.checkCancellation()
            return (content, start)
        } catch let error as EffectError where error.code == .notFound {
            return nil
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }

    private func copyChunk(of header: TarHeader, from content: ByteStream) async throws {
        if let chunk = try await content.nextChunk() {
            plain += chunk
            written += Int64(chunk.count)
            return
        }
        guard written == header.size else {
            throw StatusError(.conflict, "\(header.name) has changed during the backup: try again")
        }
        pad(header.padding)
        current = nil
    }

    private func pad(_ count: Int) { plain += [UInt8](repeating: 0, count: count) }
}

extension BackupWriter.Part {
    /// The file `name` of a directory.
    static func file(_ name: String, size: Int, in root: String, files: any FileReader) -> Self {
        // Reading allocates what it requests. A log keeps growing, and is cut where it ended. Other files that change
        // are small, and are replaced as a whole.
        let range = 0..<Int64(name.hasPrefix("audit/") && name.hasSuffix(".log") ? size : size + 4096)
        return .member(.init(name: name, size: Int64(size)) { files.stream("\(root)/\(name)", range: range) })
    }

    /// The files below the subdirectory `name`, except for dot files, which are still being written.
    static func tree(
        _ name: String, in root: String, files: any FileReader, where isIncluded: @escaping @Sendable (String) -> Bool
    ) -> Self {
        .group {
            guard try await files.exists("\(root)/\(name)") else { return [] }
            return batches(of: try await files.list("\(root)/\(name)")) { entry in
                let path = "\(name)/\(entry.name)"
                guard !entry.name.hasPrefix(".") else { return nil }
                if entry.kind == .directory { return tree(path, in: root, files: files, where: isIncluded) }
                return entry.kind == .file && isIncluded(path)
                    ? file(path, size: entry.size, in: root, files: files) : nil
            }
        }
    }

    /// The files below a directory of a registry's bucket, named as in a data directory.
    static func tree(
        _ name: String, in bucket: any ObjectStorage, where isIncluded: @escaping @Sendable (String) -> Bool
    ) -> Self {
        .group {
            batches(of: try await bucket.files(below: name)) { file in
                guard !file.key.contains("/."), isIncluded(file.key) else { return nil }
                return .member(
                    .init(name: "registry/" + file.key, size: file.size) { try await bucket.read(file.key, from: 0) })
            }
        }
    }

    /// A directory may have a million files, and a part takes more memory than an entry of its list.
    private static func batches<Entry: Sendable>(
        of entries: [Entry], _ part: @escaping @Sendable (Entry) -> Self?
    ) -> [Self] {
        stride(from: 0, to: entries.count, by: 1000).map { start in
            .group { entries[start...].prefix(1000).compactMap(part) }
        }
    }
}
