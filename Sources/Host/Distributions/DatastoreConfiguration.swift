/// The datastore in which a distribution keeps the cluster's objects. The module `Datastores` has a client for each
/// case.
public enum DatastoreConfiguration: Sendable, Hashable {
    /// etcd, with one member on each control-plane host.
    case etcd(EtcdLayout)
    /// Canonical's k8s-dqlite, with one member on each control-plane host.
    case dqlite(DqliteLayout)

    /// The name in messages for users.
    public var name: String {
        switch self {
        case .etcd: "etcd"
        case .dqlite: "dqlite"
        }
    }

    /// The programs of a Kubernetes image that work on the datastore's snapshots.
    public var programs: Set<String> {
        switch self {
        case .etcd: ["etcd", "etcdctl", "etcdutl"]
        case .dqlite: []
        }
    }
}

/// The absolute paths of the files of a host's etcd member.
public struct EtcdLayout: Sendable, Hashable {
    /// The member's `--data-dir`.
    public var dataDirectory: String
    /// The certificate of etcd's CA, PEM.
    public var ca: String
    /// A client certificate that all members accept, PEM.
    public var clientCertificate: String
    public var clientKey: String
    /// Whether the client port serves the JSON gateway, and not only gRPC.
    public var hasGateway = true
    /// Where a member without the gateway serves its metrics.
    public var localMetrics = "http://127.0.0.1:2381/metrics"
    /// Whether a member's name is that of its host, a hyphen and a random word.
    public var hasNameSuffix = false
    /// Where a restore puts the snapshot for the distribution to load; `nil` if it has to create the member's data.
    public var restoredSnapshot: String?
    /// Where a restore keeps the former data, if a reset removes what is beside ``dataDirectory``.
    public var keptDirectory: String?
}

/// The absolute paths of the files and programs of a host's dqlite member.
public struct DqliteLayout: Sendable, Hashable {
    /// The member's `--storage-dir`.
    public var dataDirectory: String
    /// k8sd's directory with a file `NAME.yaml` for each control-plane host. dqlite itself knows only addresses.
    public var trustStore: String
    /// The directory with `dqlite`, `k8s-dqlite` and `k8s`.
    public var programDirectory: String
    /// A program and its arguments that restart the member.
    public var restartCommand: [String]
    /// Where a restore puts the snapshot for the distribution to load.
    public var restoredSnapshot: String
    /// Where a restore keeps the former data.
    public var keptDirectory: String

    /// Returns the arguments of `k8s-dqlite` that copy all keys to or from a directory.
    ///
    /// - Parameter mode: `backup-dqlite` or `restore-dqlite`.
    public func migration(_ mode: String, directory: String) -> [String] {
        ["migrator", "--mode=\(mode)", "--endpoint=unix://\(dataDirectory)/k8s-dqlite.sock", "--db-dir=\(directory)"]
    }
}
