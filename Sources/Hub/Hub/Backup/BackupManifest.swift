public import CorbelAPI
import ResourceStore

/// `backup.json`: the contents of a backup. It is written last, so a directory without it is not a complete backup.
public struct BackupManifest: Sendable, Hashable {
    public struct File: Sendable, Hashable {
        /// Relative to the directory of the backup.
        public var path: String
        public var bytes: Int64
        /// 64 hexadecimal digits.
        public var sha256: String
    }

    static let name = "backup.json"
    /// The version of this format. Backups with a newer one are refused.
    static let version = 1

    /// The version of Corbel that created the backup.
    public var corbel: String
    public var time: Timestamp
    /// The revision of the store.
    public var revision: Int64
    public var objects: Int
    public var files: [File]

    public var bytes: Int64 { files.reduce(0) { $0 + $1.bytes } }

    public var json: JSONValue {
        [
            "version": JSONValue(Self.version), "corbel": .string(corbel), "time": .string(time.rfc3339),
            "revision": .integer(revision), "objects": JSONValue(objects),
            "files": .array(
                files.map { ["path": .string($0.path), "bytes": .integer($0.bytes), "sha256": .string($0.sha256)] }),
        ]
    }
}

extension BackupManifest {
    init(corbel: String, time: Timestamp, store: ArchivedStore, files: [File]) {
        self.corbel = corbel
        self.time = time
        revision = store.revision.rawValue
        objects = store.objects
        self.files = files
    }

    /// - Throws: `invalid` if the manifest is malformed or has a newer format.
    init(json: JSONValue) throws {
        let version = json["version"]?.intValue
        guard version.map({ $0 <= Self.version }) ?? true else {
            throw StatusError(
                .invalid,
                "version: \(version ?? 0) is newer than \(Self.version), the latest version that this program supports")
        }
        guard version != nil, let time = json["time"]?.stringValue.flatMap(Timestamp.init(rfc3339:)),
            let revision = json["revision"]?.intValue, let objects = json["objects"]?.intValue,
            let entries = json["files"]?.arrayValue
        else { throw StatusError(.invalid, "version, time, revision, objects and files are required") }
        corbel = json["corbel"]?.stringValue ?? ""
        self.time = time
        self.revision = Int64(revision)
        self.objects = objects
        files = try entries.map(File.init(json:))
        for needed in ["VERSION", Self.store] where !files.contains(where: { $0.path == needed }) {
            throw StatusError(.invalid, "files: \(needed) is missing")
        }
    }

    static let store = "store.sqlite"
    /// The directories of a hub whose files are backed up.
    static let directories = ["pki", "registry"]
}

extension BackupManifest.File {
    fileprivate init(json: JSONValue) throws {
        guard let path = json["path"]?.stringValue, let bytes = json["bytes"]?.intValue,
            let sha256 = json["sha256"]?.stringValue
        else { throw StatusError(.invalid, "files: path, bytes and sha256 are required") }
        // Prevents path traversal: a restore writes to these paths.
        let parts = path.split(separator: "/", omittingEmptySubsequences: false)
        let isInDirectory = parts.count >= 2 && BackupManifest.directories.contains(String(parts[0]))
        guard ["VERSION", BackupManifest.store].contains(path) || isInDirectory,
            parts.allSatisfy({ !$0.isEmpty && !$0.hasPrefix(".") })
        else { throw StatusError(.invalid, "files: \"\(path)\" is not a file of a backup") }
        self.init(path: path, bytes: Int64(bytes), sha256: sha256)
    }
}
