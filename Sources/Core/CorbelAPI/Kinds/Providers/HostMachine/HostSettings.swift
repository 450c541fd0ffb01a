/// The settings of one host in one revision, which the host keeps on its disk.
///
/// The entry `value` of its bootstrap Secret has the first group of fields. The agent adds the others.
public struct HostSettings: NestedObject {
    public final class Fields: Sendable {
        // What is fixed when the host joins.
        public let cluster = Field<String>("cluster", "The name of the cluster.")
        public let host = Field<String>("host", "The name of the host.")
        public let mode = Field<HostConfig.Mode?>("mode", "Whether the host initializes the cluster or joins it.")
        public let role = Field<HostPool.Role?>("role", "The role of the host.")
        public let pool = Field<String?>("pool", "The pool of a worker.")
        public let isWitness = Field<Bool>("witness", "Whether it runs only a member of etcd.", .omitEmpty)
        public let labels = Field<[String: String]>("labels", "The labels that the node registers with.")
        public let taints = Field<[JSONValue]?>("taints", "Its taints; if unset, those of the distribution.")
        public let isFIPS = Field<Bool>("fips", "Whether the kernel must be in FIPS mode.", .omitEmpty)
        public let network = Field<NetworkSpec?>("network", "The cluster's address ranges and first endpoint.")

        // What the revision sets.
        public let revision = Field<String>("revision", "The name of the revision.")
        public let distribution = Field<String>("distribution", "The Kubernetes distribution.")
        public let kubernetesVersion = Field<String>("kubernetesVersion", "The Kubernetes version.")
        public let values = Field<JSONValue>("values", "The values of the Kubernetes layer.", ifAbsent: [:])
        public let osValues = Field<JSONValue>("osValues", "The values of the OS layer.", ifAbsent: [:])
        public let userData = Field<JSONValue?>("userData", "The cluster's user data.")
        public let sshAuthorizedKeys = Field<[String]>("sshAuthorizedKeys", "The keys of root.", .omitEmpty)
        public let site = Field<SiteProperties>("site", "The cluster's site properties, with credentials.", .omitEmpty)
        public let ownSite = Field<SiteProperties?>(
            "ownSite", "The host's own site properties, with credentials; unset for those that it joined with.")

        public let caRotation = Field<CARotation>("caRotation", "Which CAs and keys the host uses.", .omitEmpty)
        public let endpoints = Field<[APIEndpoint]>("endpoints", "What replaces the first endpoint.", .omitEmpty)
        public let access = Field<Access?>("access", "What limits the access that the revision gives.")
        public let repair = Field<String?>("repair", "The revision, if a repair has brought it.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// The access that the cluster's spec gives now. A host gives only what both its revision and the spec give, so a
    /// removal needs no update, and no rollback undoes it.
    public struct Access: NestedObject {
        public final class Fields: Sendable {
            public let sshAuthorizedKeys = Field<[String]>("sshAuthorizedKeys", "The keys of root.", .omitEmpty)
            public let userData = Field<JSONValue>("userData", "The user data.", ifAbsent: [:], .omitEmpty)
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// Reads the settings in a bootstrap Secret, with their `access`; `nil` if it has none.
    public init?(in secret: Secret) {
        guard let json = secret.document("value") else { return nil }
        self.init(json: json)
    }

    /// Returns the settings with those of a revision; `nil` if `secret` lacks an entry that the host needs.
    ///
    /// - Parameter secret: The host's bootstrap Secret, or the Secret of the revision's ``ClusterSettings``.
    public func updated(to revision: ClusterRevision, of host: String, secret: Secret?) -> HostSettings? {
        let given = revision.settings
        guard given.secretKeys(of: host).allSatisfy({ secret?.encodedData[$0] != nil }) else { return nil }
        let id: PoolID? = self.role == .controlPlane ? .controlPlane : self.pool.map { .workers($0) }
        // The Secret of a worker that joined under an earlier release may not name its pool yet.
        guard id != nil || revision.pools.isEmpty else { return nil }
        let own = revision.forPool(id)
        var settings = self
        settings.revision = revision.name
        // The raw value, because the agent has to refuse a distribution that it does not know.
        settings.distribution = revision.json[path: ClusterRevision.fields.distribution.path]?.stringValue ?? ""
        settings.kubernetesVersion = revision.kubernetesVersion
        settings.values = own.kubernetesValues
        settings.osValues = own.osValues
        settings.userData = given.userData.flatMap { secret?.document($0.key) }
        settings.sshAuthorizedKeys = given.sshAuthorizedKeys
        settings.site = given.site.completed(withCredentialsFrom: secret) ?? SiteProperties()
        settings.ownSite = given.host(host)?.site.completed(withCredentialsFrom: secret)
        settings.caRotation = given.caRotation
        settings.endpoints = given.endpoints?.served ?? []
        return settings
    }

    /// The endpoints that the host serves, the newest first. There is at least one, but it may have no host.
    public var servedEndpoints: [APIEndpoint] {
        self.endpoints.isEmpty ? [(self.network ?? NetworkSpec()).endpoint] : self.endpoints
    }

    /// The address ranges and the endpoints of the cluster, which the host reaches without a proxy.
    public var clusterNetworks: [String] {
        var network = self.network ?? NetworkSpec()
        network.controlPlaneEndpoint = servedEndpoints.first
        return network.ownNetworks + servedEndpoints.dropFirst().compactMap { $0.host }
    }
}

extension Secret {
    /// Returns an entry that is a JSON document; `nil` if it is missing or is none.
    public func document(_ key: String) -> JSONValue? {
        self.encodedData[key].flatMap(Base64.decode).flatMap { try? JSONValue(parsing: $0) }
    }
}
