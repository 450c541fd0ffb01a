/// A Kubernetes certificate on a host.
public struct NodeCertificate: Sendable, Hashable {
    /// The name in messages for users, such as `apiserver` or `etcd/peer`.
    public var name: String
    /// PEM files or kubeconfigs that may contain it; the first that exists counts.
    public var paths: [String]

    public init(_ name: String, _ paths: String...) {
        self.name = name
        self.paths = paths
    }
}

extension NodeCertificate {
    /// The file of the private key, if that is apart from the certificate.
    public var keyPath: String? { paths.first.flatMap { $0.hasSuffix(".crt") ? $0.dropLast(3) + "key" : nil } }
}
