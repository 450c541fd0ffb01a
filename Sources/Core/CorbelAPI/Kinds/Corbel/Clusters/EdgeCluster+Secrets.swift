/// A reference to a Secret in the same namespace.
public struct SecretName: NestedObject {
    public final class Fields: Sendable {
        public let name = Field<String>("name", "The Secret's name.", .dnsLabel, .required)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}

extension EdgeCluster {
    /// The user's Secret with the hosts' user data, as text.
    public var userDataSecretName: String? { self.userDataFrom?.name }

    /// Returns the name of the hub's Secret with the same user data as a JSON document. Hosts get their user
    /// data from revisions, and end at once the access that this document no longer gives.
    public static func userDataDocumentName(_ cluster: String) -> String { "\(cluster)-user-data" }

    /// Returns whether a Secret only has the name of the cluster's user data: the hub has not created it, and the
    /// cluster does not name it. It may belong to another cluster, so the site must not get it.
    public func isLookalikeOfUserData(_ secret: some Resource) -> Bool {
        secret.name == Self.userDataDocumentName(name) && secret.label(WellKnown.clusterName) != name
            && !siteSecretNames.contains(secret.name)
    }

    /// The Secrets whose entries are the values of sensitive variables, in order.
    public var variableSecretNames: [String] { self.variablesFrom.map { $0.name } }

    /// The Secrets with the secret values of the cluster's layers.
    public var layerSecretNames: [String] { self.layersWithSecrets.map { ObjectName.layerSecret($0, of: name) } }

    /// The Secret with the key that updates the endpoint's DNS name.
    public var dnsKeySecretName: String? { self.network?.dynamicDNS?.keyFrom?.name }

    /// The Secrets that outlive the cluster, and that control-plane hosts receive as they are.
    public var siteSecretNames: [String] {
        let bucket: String? = currentBackup.bucket?.credentialsFrom?.name
        // Also without `volumes`, so that every archive in the bucket has it from the start.
        let volumeKey: String? = bucket == nil ? nil : ObjectName.volumeKey(name)
        let names: [String?] = [dnsKeySecretName, bucket, volumeKey, self.infrastructure?.credentialsFrom?.name]
        let ofBMCs: [String] = self.bmcs.values.compactMap { $0.credentialsFrom?.name }
        return variableSecretNames + names.compactMap(\.self) + Set(ofBMCs).sorted()
    }

    /// All Secrets that the spec names.
    public var referencedSecretNames: [String] {
        let credentials: [SecretName?] = [self.backup.bucket?.credentialsFrom, self.infrastructure?.credentialsFrom]
        let names: [String?] = [dnsKeySecretName, userDataSecretName, self.siteProperties.secretName]
        return variableSecretNames + (names + credentials.map { $0?.name }).compactMap(\.self)
    }

    /// The Secrets that are copied to the site, which needs them without the hub.
    public var copiedSecretNames: Set<String> {
        let userData = userDataSecretName == nil ? [] : [Self.userDataDocumentName(name)]
        let provisioning: [String] = provisioningSecretName.map { [$0] } ?? []
        return Set(siteSecretNames + layerSecretNames + userData).union(provisioning)
    }
}
