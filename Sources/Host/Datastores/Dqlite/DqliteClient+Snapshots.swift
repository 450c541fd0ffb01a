import CorbelAPI
import Distributions
import Effects
import HostStateMachine

/// A snapshot is a ``KeyDirectory`` as a compressed archive, whose checksum shows damage. Unlike dqlite's own files, it
/// names no members, and a spare can take it too.
extension DqliteClient {
    private static let revisionFile = "revision"
    private static let snapshotTimeout = Duration.seconds(1800)

    /// Each key takes two blocks of the disk until the archive is complete.
    func databaseSize() async throws -> Int64 {
        try await number("SUM(IFNULL(LENGTH(value), 0)) + 8192 * COUNT(DISTINCT name)")
    }

    func saveSnapshot(to path: String) async throws -> SnapshotResult {
        var tools = try await SnapshotTools(for: path, in: path + ".keys", effects: effects)
        tools.timeout = Self.snapshotTimeout
        do {
            let revision = Array(String(try await number("MAX(id)")).utf8)
            try await effects.files.writeDurably("\(tools.directory)/\(Self.revisionFile)", revision, mode: 0o600)
            let backup = layout.migration("backup-dqlite", directory: tools.directory)
            let command = Command(layout.programDirectory + "/k8s-dqlite", backup, timeout: tools.timeout)
            try await effects.lines(of: command, named: "k8s-dqlite migrator")
            try await KeyDirectory(tools: tools, files: effects.files).saveSnapshot(to: path)
        } catch {
            try await effects.files.remove(tools.directory)
            throw error
        }
        try await effects.files.remove(tools.directory)
        return try await snapshotStatus(at: path)
    }

    func snapshotStatus(at path: String) async throws -> SnapshotResult {
        let read = Command("tar", ["-xzOf", path, "./\(Self.revisionFile)"], timeout: Self.snapshotTimeout)
        var result = SnapshotResult()
        result.path = path
        result.revision = try await effects.lines(of: read, named: "verify the snapshot").first.flatMap { Int64($0) }
        result.bytes = try await effects.files.entry(at: path).map { Int64($0.size) }
        return result
    }

    func serve(
        snapshot path: String, in directory: String,
        while body: @escaping @Sendable (any ScratchDatastore) async throws -> Void
    ) async throws {
        let tools = try await SnapshotTools(for: path, in: directory, effects: effects)
        try await tools.run("tar", ["-xzf", path])
        let keys = KeyDirectory(tools: tools, files: effects.files)
        // The files have no leases, so these would never expire.
        try await keys.remove(keys.keys(below: "/registry/events/"))
        try await body(keys)
    }

    func restore(snapshot path: String, as name: String, id: String) async throws {
        try await effects.stage(snapshot: path, at: layout.restoredSnapshot)
    }

    func keepData(id: String) async throws {
        let kept = "\(layout.keptDirectory)/\(id)"
        guard try await isMember(), try await !effects.files.exists(kept) else { return }
        let tools = try await SnapshotTools(for: kept, in: layout.keptDirectory, effects: effects)
        let script = #"cp --archive --link "$1" new && mv new "$2" && sync --file-system ."#
        try await tools.run("sh", ["-c", script, "sh", layout.dataDirectory, kept])
    }

    func removeKeptData() async throws { try await effects.files.remove(layout.keptDirectory) }

    private func number(_ expression: String) async throws -> Int64 {
        let line = try await shell("SELECT \(expression) FROM kine").last ?? ""
        guard let number = Int64(line.filter { !$0.isWhitespace }) else {
            throw HostFailure(.unavailable, "dqlite: \(expression) is \"\(line)\", and no number")
        }
        return number
    }
}
