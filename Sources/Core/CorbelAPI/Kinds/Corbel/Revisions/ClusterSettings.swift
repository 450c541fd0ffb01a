/// What a cluster's own spec and its EdgeHosts contribute to a revision: `ClusterRevision.spec.settings`.
///
/// Secret values are entries of one Secret, which is named like that of a layer. The settings have only their keys.
public struct ClusterSettings: NestedObject {
    public final class Fields: Sendable {
        public let site = Field<SiteSettings>("site", "`spec.site` of the EdgeCluster.", .omitEmpty)
        public let hosts = Field<[Host]>(
            "hosts", "The members whose own `spec.site` has changed since they joined.", .omitEmpty,
            .count(0...EdgeCluster.hostLimit))
        public let sshAuthorizedKeys = Field<[String]>(
            "sshAuthorizedKeys", "The public SSH keys that can log in as root.", .omitEmpty)
        public let userData = Field<UserData?>("userData", "The user data of `spec.userDataFrom`.")
        public let backup = Field<BackupPolicy>("backup", "`spec.backup` of the EdgeCluster.", .omitEmpty)
        public let caRotation = Field<CARotation>(
            "caRotation", "How far the revision takes the cluster toward `spec.caRotation`.", .omitEmpty)
        public let endpoints = Field<ClusterEndpoints?>(
            "endpoints", "The endpoints of the API server. Absent while the cluster has only its first one.",
            .needs(.renumbering))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// What takes the place of a layer's name in the name of the Secret. No layer has a dot in its name.
    public static let secretOwner = "corbel.settings"

    /// Returns the name of the Secret with the secret values of a cluster's settings.
    public static func secretName(of cluster: String) -> String { ObjectName.layerSecret(secretOwner, of: cluster) }

    /// The site properties of one member.
    public struct Host: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the EdgeHost.", .dnsLabel, .required)
            public let joinedWith = Field<SiteSettings>(
                "joinedWith", "Its properties when it joined, which it has in a revision without this entry.")
            public let site = Field<SiteSettings>("site", "Its properties in this revision.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// A reference to user data, with enough about its parts to tell what a change does.
    public struct UserData: NestedObject {
        public final class Fields: Sendable {
            public let key = Field<String>("key", "The entry of the Secret that has the document.", .required)
            public let parts = Field<[String: String]>(
                "parts", "A fingerprint of each top-level key and each stage, such as `users` and `stages.boot`.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// Returns the entry of a host; `nil` if the host has the properties that it joined with.
    public func host(_ name: String) -> Host? { self.hosts.first { $0.name == name } }

    /// Whether a host has other `nodeAddresses` in `next`, and so may get another address.
    public func changesNodeAddresses(of name: String, in next: ClusterSettings) -> Bool {
        let (old, new) = (host(name), next.host(name))
        return (old?.site ?? new?.joinedWith)?.properties.nodeAddresses
            != (new?.site ?? old?.joinedWith)?.properties.nodeAddresses
    }

    /// The entries of the Secret that all hosts together need.
    public var secretKeys: [String] { sharedKeys + self.hosts.compactMap { $0.site.credentials } }

    /// Returns the entries of the Secret that one host needs.
    public func secretKeys(of name: String) -> [String] {
        sharedKeys + [host(name)?.site.credentials].compactMap(\.self)
    }

    private var sharedKeys: [String] { [self.site.credentials, self.userData?.key].compactMap(\.self) }
}

/// Site properties, and the key of the proxy's credentials.
public struct SiteSettings: NestedObject {
    public final class Fields: Sendable {
        public let properties = Field<SiteProperties>("properties", "The properties, as in the spec.", .omitEmpty)
        public let credentials = Field<String?>(
            "credentials", "The fingerprint of the proxy's credentials, and the entry of the Secret that has them.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// Returns the properties with the credentials in the proxy's URLs; `nil` if the Secret lacks them.
    public func completed(withCredentialsFrom secret: Secret?) -> SiteProperties? {
        guard let key = self.credentials else { return self.properties }
        guard let bytes = secret?.encodedData[key].flatMap(Base64.decode) else { return nil }
        return self.properties.with(credentials: String(repairing: bytes))
    }
}

extension ClusterRevision {
    /// The entries that the revision needs of Secrets, by the name of their layer or ``ClusterSettings/secretOwner``.
    public var secretKeys: [String: [String]] {
        let owners = self.layers.map { ($0.name, $0.secretKeys) }
        let all = owners + [(ClusterSettings.secretOwner, self.settings.secretKeys)]
        return Dictionary(all.filter { !$0.1.isEmpty }, uniquingKeysWith: +)
    }

    /// The names of the Secrets that have the revision's ``secretKeys``.
    public var secretNames: [String] {
        secretKeys.keys.sorted().map { ObjectName.layerSecret($0, of: self.clusterName) }
    }
}
