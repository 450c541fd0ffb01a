import CorbelAPI
import Effects
import OCI

/// Writes the files of a tar stream below a directory. Anybody can encrypt to a public key, so the stream is not
/// trusted: it may contain only a few regular files, with plain relative names.
struct TarExtractor {
    private static let fileLimit = 64

    private let directory: String
    private let files: any FileStore
    /// The names of the files that are complete and durable.
    private(set) var completed: Set<String> = []
    private var pending: ArraySlice<UInt8> = []
    private var current: TarHeader?
    private var remaining: Int64 = 0

    init(directory: String, files: any FileStore) {
        self.directory = directory
        self.files = files
    }

    mutating func add(_ bytes: [UInt8]) async throws {
        pending = (Array(pending) + bytes)[...]
        while pending.count >= TarHeader.blockSize {
            if let current { try await write(current) } else { try await startFile() }
        }
    }

    private mutating func startFile() async throws {
        let block = Array(pending.prefix(TarHeader.blockSize))
        pending = pending.dropFirst(TarHeader.blockSize)
        if block.allSatisfy({ $0 == 0 }) { return }
        guard let header = TarHeader(block), header.type == "0", completed.count < Self.fileLimit,
            !completed.contains(header.name), header.name.wholeMatch(of: /\w[\w.-]*(?:\/\w[\w.-]*)*/) != nil
        else { throw StatusError(.invalid, "the archive has a member that is not a file of a snapshot") }
        let parent = ([directory[...]] + header.name.split(separator: "/").dropLast()).joined(separator: "/")
        try await files.makeDirectory(parent, mode: 0o700)
        (current, remaining) = (header, header.size)
    }

    /// Writes the whole blocks that belong to the file.
    private mutating func write(_ header: TarHeader) async throws {
        let path = "\(directory)/\(header.name)"
        let count = Int(min(remaining, Int64(pending.count - pending.count % TarHeader.blockSize)))
        try await files.appendLazily(path, Array(pending.prefix(count)), mode: 0o600)
        remaining -= Int64(count)
        pending = pending.dropFirst(count + (remaining == 0 ? header.padding : 0))
        guard remaining == 0 else { return }
        try await files.synchronize(path)
        completed.insert(header.name)
        current = nil
    }
}
