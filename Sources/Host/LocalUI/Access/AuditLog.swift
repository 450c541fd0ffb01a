import CorbelAPI
import Effects
import Logging

/// A log of JSON lines in two files, of which the older one is dropped when the newer one is full.
struct AuditLog: Sendable {
    /// The size in bytes at which a file is full.
    static let fileSize = 128 << 10
    static let fields = ["time", "user", "source", "action", "result"]

    let path: String
    let files: any FileStore
    let time: any TimeSource
    let logger: Logger
    let lock = AsyncSemaphore(width: 1)

    /// Adds an entry. If that fails, the entry goes to the agent's log: a host with a full disk needs its local UI.
    func record(_ action: String, by user: String, from source: String, result: String) async {
        var entry: JSONValue = [:]
        for (field, value) in zip(Self.fields, [time.now.rfc3339, user, source, action, result]) {
            entry[field] = .string(String(repairing: value.utf8.prefix(400)))
        }
        await lock.enter()
        defer { lock.leave() }
        do {
            let size = try await files.entry(at: path)?.size ?? 0
            if size >= Self.fileSize { try await files.rename(path, to: path + ".1") }
            // The line break comes first, to end a line that a power failure has torn.
            try await files.append(path, [UInt8(ascii: "\n")] + entry.encoded, mode: 0o600)
        } catch {
            logger.warning(
                "cannot write the audit log", metadata: ["entry": "\(entry.encodedText)", "error": "\(error)"])
        }
    }

    /// Returns the lines, oldest first.
    func content() async -> [UInt8] {
        var bytes: [UInt8] = []
        for file in [path + ".1", path] { bytes += (try? await files.read(file, limit: 2 * Self.fileSize)) ?? [] }
        return bytes
    }

    /// Returns the entries, newest first.
    func entries() async -> [JSONValue] {
        await content().split(separator: UInt8(ascii: "\n")).reversed().compactMap {
            try? JSONValue(parsing: Array($0))
        }
    }
}
