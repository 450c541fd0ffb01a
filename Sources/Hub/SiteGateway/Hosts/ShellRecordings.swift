import APIServer
import Components
import CorbelAPI
public import Effects
public import Logging
import ResourceClient

/// The recordings of the shells on hosts, as files `PROJECT/HOST/TIME-ID.cast` in the format asciicast v2.
///
/// They are at the hub, since whoever has a root shell can change anything on the host. No user can delete one.
public struct ShellRecordings: Sendable {
    /// The most bytes of a project. More would have to displace recordings, so there is no further shell then.
    private static let projectLimit = 1 << 30
    private static let listLimit = 50

    private let directory: String
    private let files: any FileStore
    private let time: any TimeSource
    private let logger: Logger

    public init(directory: String, files: any FileStore, time: any TimeSource, logger: Logger) {
        self.directory = directory
        self.files = files
        self.time = time
        self.logger = logger
    }

    /// Removes the recordings that are older than a cluster's timeline, until it is cancelled.
    func run() async throws {
        try await runPeriodically(to: "remove old recordings", every: .seconds(3600), time: time, logger: logger) {
            for (path, entry) in try await recordings(below: directory)
            where entry.modified.map({ time.now - $0 > Timeline.retention }) == true {
                try await files.remove(path)
            }
        }
    }

    func start(on host: ObjectKey, by user: String, id: String) async throws -> ShellRecording {
        let used = try await recordings(below: "\(directory)/\(host.namespace)").reduce(0) { $0 + $1.entry.size }
        guard used < Self.projectLimit else {
            throw StatusError(
                .forbidden,
                "the recordings of this project's shells take up 1 GiB; an administrator has to move them out of the "
                    + "directory recordings in the hub's data directory")
        }
        let (folder, now) = (folder(of: host), time.now)
        try await files.makeDirectory(folder, mode: 0o700)
        let header: JSONValue = [
            "version": 2, "width": 80, "height": 24, "timestamp": .integer(now.microseconds / 1_000_000),
            "title": .string(user),
        ]
        let path = "\(folder)/\(Self.prefix(for: now))-\(id.prefix(8)).cast"
        try await files.append(path, header.encoded + [UInt8(ascii: "\n")], mode: 0o600)
        return ShellRecording(path: path, files: files, time: time)
    }

    /// Responds with a recording or, without a name, with `{"items": [{"name", "user", "start", "bytes"}]}`.
    ///
    /// - Parameters:
    ///   - since: When the project was created. Earlier recordings belong to a deleted project of the same name.
    ///   - before: The list starts after the recording with this name.
    func response(of host: ObjectKey, name: String?, since: Timestamp, before: String?) async throws -> APIResponse {
        let all = try await recordings(below: folder(of: host)).filter { $0.entry.name >= Self.prefix(for: since) }
            .sorted { $0.path > $1.path }
        if let name {
            guard let (path, entry) = all.first(where: { $0.entry.name == name }) else {
                throw StatusError(.notFound, "this hub has no recording \(name) of \(host.name)")
            }
            return .content(
                .init(contentType: "application/x-asciicast", length: Int64(entry.size)) { [files] in
                    try await files.read(path, at: $0, count: 256 << 10)
                })
        }
        var items: [JSONValue] = []
        for (path, entry) in all.filter({ recording in before.map { recording.entry.name < $0 } ?? true }).prefix(
            Self.listLimit)
        {
            let line = try await files.read(path, at: 0, count: 4096).prefix { $0 != UInt8(ascii: "\n") }
            let header = (try? JSONValue(parsing: Array(line))) ?? [:]
            let start = Timestamp(seconds: Int64(header["timestamp"]?.intValue ?? 0))
            items.append([
                "name": .string(entry.name), "user": header["title"] ?? "", "start": .string(start.rfc3339),
                "bytes": JSONValue(entry.size),
            ])
        }
        return .document(.init(body: JSONValue.object(["items": .array(items)]).encoded))
    }

    private static func prefix(for start: Timestamp) -> String { start.rfc3339.filter { $0 != ":" } }

    private func folder(of host: ObjectKey) -> String { "\(directory)/\(host.namespace)/\(host.name)" }

    private func recordings(below path: String) async throws -> [(path: String, entry: FileEntry)] {
        guard try await files.exists(path) else { return [] }
        var found: [(path: String, entry: FileEntry)] = []
        for entry in try await files.list(path) {
            let child = "\(path)/\(entry.name)"
            found += entry.kind == .directory ? try await recordings(below: child) : [(child, entry)]
        }
        return found
    }
}

/// What one shell has shown. Typed keys appear as far as the terminal shows them, so passwords do not.
actor ShellRecording {
    /// The most bytes of one recording.
    private static let limit = 32 << 20

    private let path: String
    private let files: any FileStore
    private let time: any TimeSource
    private let start: Duration
    private var size = 0
    /// The start of a character whose other bytes are in the next chunk.
    private var incomplete: [UInt8] = []

    init(path: String, files: any FileStore, time: any TimeSource) {
        self.path = path
        self.files = files
        self.time = time
        start = time.uptime
    }

    /// - Throws: `StatusError` if the recording is full, or cannot be written.
    func record(output: [UInt8]) async throws {
        let bytes = incomplete + output
        let lead = bytes.indices.suffix(3).last { bytes[$0] >= 0xC0 }
        let end = lead.flatMap { bytes.count - $0 < (~bytes[$0]).leadingZeroBitCount ? $0 : nil } ?? bytes.count
        incomplete = Array(bytes[end...])
        try await append("o", String(repairing: bytes[..<end]))
    }

    func record(columns: Int, rows: Int) async throws { try await append("r", "\(columns)x\(rows)") }

    private func append(_ type: JSONValue, _ text: String) async throws {
        let seconds = ((time.uptime - start) / .milliseconds(1)).rounded() / 1000
        let line = JSONValue.array([.double(seconds), type, .string(text)]).encoded + [UInt8(ascii: "\n")]
        size += line.count
        guard size <= Self.limit else { throw StatusError(.requestEntityTooLarge, "its recording has reached 32 MiB") }
        do {
            try await files.appendLazily(path, line, mode: 0o600)
        } catch let error as EffectError {
            throw StatusError(.internalError, "it cannot be recorded: \(error.code)")
        }
    }
}
