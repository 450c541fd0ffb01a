public import PKI

/// Where a hub keeps its data, and what a backup records about the hub.
public struct StorageConfiguration: Sendable {
    public var dataDirectory: String
    public var version: String
    /// The store that the hub shares with others; `nil` for SQLite in the data directory.
    public var etcd: EtcdConfiguration?
    /// The bucket of the registry; `nil` for the data directory.
    public var bucket: BucketConfiguration?
    /// The key that encrypts Secrets and backups; `nil` for the one in the data directory.
    public var recoveryKey: RecoveryKey?
    /// Where the hub keeps its backups, unless their policy has a bucket.
    public var backupDirectory: String?
    /// The EdgeHost on which the hub runs, with local management.
    public var ownHost: String?

    public init(dataDirectory: String, version: String) {
        self.dataDirectory = dataDirectory
        self.version = version
    }

    var sharesStore: Bool { etcd != nil }
}
