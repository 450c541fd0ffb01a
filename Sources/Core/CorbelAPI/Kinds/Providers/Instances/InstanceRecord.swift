/// A machine that the cluster's owner has requested from the provider: an element of `EdgeCluster.status.instances`.
public struct InstanceRecord: NestedObject {
    public final class Fields: Sendable {
        public let host = Field<String>("host", "The name of the host.", .dnsLabel)
        public let name = Field<String>("name", "The name of the machine at the provider.", .dnsLabel)
        public let publicKeyDigest = Field<String?>(
            "publicKeyDigest", "The SHA-256 digest of the key that has used the machine's token.", .sha256Hex)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

extension EdgeCluster {
    /// `spec.pools`, with names for all hosts that the provider may create.
    public var hostPools: [HostPool] { self.pools.map { $0.namingHosts(of: self) } }

    /// The pools that the cluster's owner may use: `status.pools`, with the current names of provisioned hosts. A site
    /// renames those without waiting for the hub.
    public var acceptedPools: [HostPool] { self.claimedPools.map { $0.namingHosts(of: self) } }

    /// The names of all hosts that the provider may create.
    public var provisionedHosts: [String] { hostPools.filter(\.isProvisioned).flatMap { $0.hosts } }

    /// The hub's Secret from which the user data of new machines is made; `nil` without a provider.
    public var provisioningSecretName: String? { self.infrastructure == nil ? nil : ObjectName.provisioning(name) }
}

extension HostPool {
    /// Whether a provider creates the pool's hosts.
    public var isProvisioned: Bool { self.machineTemplate != nil }

    /// Whether the pool starts at its minimum, and not with all of its hosts.
    public var isElastic: Bool { isProvisioned || self.autoscaling != nil }

    /// Returns a provisioned pool with the current names of its hosts, and any other pool as it is.
    func namingHosts(of cluster: EdgeCluster) -> HostPool {
        guard isProvisioned else { return self }
        var named = self
        // Admission sees the numbers before the schema has limited them.
        let count = min(max(self.requestedReplicas ?? self.maximum ?? 0, 0), 1000)
        let hosts = self.hosts.isEmpty ? (0..<count).map { "\(cluster.name)-\(self.name)-\($0 + 1)" } : self.hosts
        named.hosts = cluster.currentNames(of: hosts)
        return named
    }
}
