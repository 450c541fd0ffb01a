/// A token that lets hosts register. Its secret is shown once and stored only as a digest.
public struct RegistrationToken: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The permissions and limits of the token.", .required)
        public let secretDigest = Field<String?>(
            "spec.secretDigest", "The SHA-256 digest of the token's secret, in hexadecimal.", .sha256Hex, .immutable)
        public let expires = Field<Timestamp?>("spec.expires", "When the token expires.", .required)
        public let isRevoked = Field<Bool>("spec.revoked", "Whether the token has been revoked.", default: false)
        public let approves = Field<Bool>(
            "spec.approves", "Whether hosts that register with the token are approved automatically.", default: true)
        public let maxUses = Field<Int?>(
            "spec.maxUses",
            "The maximum number of hosts that may register with the token. If unset, there is no limit.",
            .range(1...1_000_000))
        public let hostNames = Field<[String]>(
            "spec.hostNames", "The only names that may register with the token.", .omitEmpty, .count(1...1000),
            .each(.dnsLabel))
        public let clusterName = Field<String?>(
            "spec.clusterName",
            "The EdgeCluster whose hosts and spares alone may register with the token. A token with neither this nor "
                + "`hostNames` does not approve a host that a cluster or an EdgeHost already names.", .dnsLabel)
        public let hostLabels = Field<[String: String]>(
            "spec.hostLabels", "The labels of hosts that register with the token.", .omitEmpty)

        private let status = FieldSchema("status", "How the token has been used.")
        private let conditions = FieldSchema.conditions
        public let uses = Field<Int>("status.uses", "The number of hosts that have registered with the token.")
        public let lastUsed = Field<Timestamp?>("status.lastUsed", "When a host last registered with the token.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "RegistrationToken", plural: "registrationtokens",
        shortNames: ["rt"], categories: ["corbel"], schema: schema("A token that lets hosts register."),
        columns: [
            .init("Expires", field: fields.expires),
            .init("Revoked", field: fields.isRevoked),
            .init("Uses", field: fields.uses, otherwise: 0),
            .init("MaxUses", field: fields.maxUses),
            .init("Cluster", field: fields.clusterName),
            .init("Hosts", "integer", .count(fields.hostNames.path), "The number of names that it is limited to."),
            .age,
        ])

    /// Whether the token says which hosts it is for.
    public var isLimited: Bool { !self.hostNames.isEmpty || self.clusterName != nil }
}
