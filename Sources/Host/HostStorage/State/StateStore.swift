public import CorbelAPI
import Disruption
public import Effects
public import HostStateMachine

/// The agent's durable state: the entries of its data directory, which ``StateFile`` lists.
public struct StateStore: Sendable {
    /// The largest part of the journal that is read, in bytes.
    static let journalLimit = 16 << 20

    public let directory: String
    public let files: any FileStore

    public init(directory: String, files: any FileStore) {
        self.directory = directory
        self.files = files
    }

    private var journalPath: String { path(of: .journal) }
    private var memberCountPath: String { path(of: .datastoreMembers) }
    public var contentDirectory: String { path(of: .content) }
    public var trustedKeyDirectory: String { path(of: .trustedKeys) }
    public var renewalMarker: String { path(of: .renewalMarker) }

    public func prepare() async throws {
        try await files.makeDirectory(directory, mode: 0o700)
        try await files.makeDirectory(contentDirectory, mode: 0o700)
    }

    /// Returns the journal's bytes; `nil` if there is no journal.
    ///
    /// A journal above `journalLimit` is damaged, but must not keep the agent from starting. Its head has the last
    /// compaction and its tail the latest entries, so both are returned, with an invalid line between them.
    public func journal() async throws -> [UInt8]? {
        guard let size = try await files.entry(at: journalPath)?.size else { return nil }
        if size <= Self.journalLimit { return try await journal(from: 0, count: size) }
        let half = Self.journalLimit / 2
        return try await journal(from: 0, count: half) + Self.gap + journal(from: size - half, count: half)
    }

    /// Returns a part of the journal, with an invalid line in place of each block that the disk cannot read. The state
    /// machine then rewrites the journal.
    private func journal(from start: Int, count: Int) async throws -> [UInt8] {
        do {
            return try await files.read(journalPath, at: Int64(start), count: count)
        } catch let error as EffectError where error.code == .ioError {
            if count <= Self.blockSize { return Self.gap }
            var bytes: [UInt8] = []
            for offset in stride(from: 0, to: count, by: Self.blockSize) {
                bytes += try await journal(from: start + offset, count: min(Self.blockSize, count - offset))
            }
            return bytes
        }
    }

    /// Replaces an unreadable part. It makes the line that it ends invalid, even an empty one.
    private static let gap = Array("\n".utf8)

    /// The size in bytes of the parts in which a damaged journal is read, which is that of the file system's blocks.
    private static let blockSize = 4096

    public func append(_ entry: JournalEntry) async throws {
        try await files.append(journalPath, HostJournal.encode([entry]), mode: 0o600)
    }

    public func rewrite(_ entries: [JournalEntry]) async throws {
        try await files.writeDurably(journalPath, HostJournal.encode(entries), mode: 0o600)
    }

    /// Returns how many bytes downloads may still take.
    public func imageRoom() async throws -> Int64 {
        DiskBudget.room(
            free: try await files.freeBytes(at: contentDirectory),
            total: try await files.totalBytes(at: contentDirectory),
            runsPods: try await hasSettings())
    }

    /// Returns the last known number of datastore members: a member that starts without a quorum cannot report it.
    public func datastoreMemberCount() async throws -> Int? {
        guard try await files.exists(memberCountPath) else { return nil }
        return Int(String(repairing: try await files.read(memberCountPath, limit: 64)))
    }

    public func save(datastoreMemberCount count: Int) async throws {
        if try await datastoreMemberCount() == count { return }
        try await files.writeDurably(memberCountPath, Array(String(count).utf8), mode: 0o600)
    }

    /// Whether the host has settings, and so is a member of a cluster or is joining one.
    public func hasSettings() async throws -> Bool { try await files.exists(path(of: .settings)) }

    public func settings() async throws -> SettingsHistory? { try await read(SettingsHistory.self) }

    /// Returns the settings of the revision that a task leads to.
    public func nextSettings() async throws -> HostSettings? { try await read(HostSettings.self) }
}
