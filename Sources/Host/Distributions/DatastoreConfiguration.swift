/// The datastore in which a distribution keeps the cluster's objects. The module `Datastores` has a client for each
/// case.
public enum DatastoreConfiguration: Sendable, Hashable {
    /// etcd, with one member on each control-plane host.
    case etcd(EtcdLayout)

    /// The name in messages for users.
    public var name: String {
        switch self {
        case .etcd: "etcd"
        }
    }

    /// The programs of a Kubernetes image that work on the datastore's snapshots.
    public var programs: Set<String> {
        switch self {
        case .etcd: ["etcd", "etcdctl", "etcdutl"]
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
}
