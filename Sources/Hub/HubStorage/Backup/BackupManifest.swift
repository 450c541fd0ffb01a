public import CorbelAPI

/// `backup.json`, the first file of a backup. It lists no files, so its size does not depend on the hub's.
public struct BackupManifest: NestedObject {
    public final class Fields: Sendable {
        public let version = Field<Int>("version", "The version of the backup's format.")
        public let corbel = Field<String>("corbel", "The version of Corbel that created the backup.")
        public let time = Field<Timestamp?>("time", "When the backup was created.")
        public let revision = Field<Int64>("revision", "The revision of the store.")
        public let objects = Field<Int>("objects", "The number of objects in the store.")
        public let hub = Field<String>("hub", "The SHA-256 digest of the hub's `pki/hosts.pem`.")
        public let history = Field<String?>("history", "The ID of the restore that the hub has come from.")
        public let host = Field<String?>("host", "The EdgeHost on which a local hub has run.")
        public let excludesRegistry = Field<Bool>("withoutRegistry", "Whether the registry was left out.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    static let name = "backup.json"
    public static let store = "store.sqlite"
    /// Backups in another format are refused.
    static let currentVersion = 2
}

/// What a restore has found in a backup.
public struct BackupReport: Sendable {
    public let manifest: BackupManifest
    /// The backup's path or URL.
    public var location: String
    public var files = 0
    public var bytes: Int64 = 0
    /// How many objects and registry files were already damaged or missing at the hub. They are restored as they are.
    public private(set) var damagedCount = 0
    /// The first few of them.
    public private(set) var damaged: [String] = []
    /// The cluster that was left out, because a local hub has run on it.
    public var formerCluster: EdgeCluster?
    /// The hash values of the blobs' paths in the registry. A million paths would take ten times the memory.
    var blobs: Set<Int> = []

    init(_ manifest: BackupManifest, at location: String) {
        self.manifest = manifest
        self.location = location
    }

    mutating func addDamaged(_ name: String) {
        damagedCount += 1
        if damaged.count < 5 { damaged.append(name) }
    }

    /// What is damaged, and what to do; `nil` if nothing is.
    public var warning: String? {
        guard damagedCount > 0 else { return nil }
        return "\(damagedCount) of the hub's objects and files were damaged or missing before the backup, such as "
            + "\(damaged.joined(separator: ", ")): create them again, or use an older backup. If the registry is in "
            + "a bucket, a backup needs --registry-bucket"
    }

    public var json: JSONValue {
        var json = manifest.json
        json["location"] = .string(location)
        json["files"] = JSONValue(files)
        json["bytes"] = .integer(bytes)
        json["damaged"] = JSONValue(damagedCount)
        json["formerCluster"] = formerCluster?.json
        return json
    }
}
