/// A token that lets hosts register. Its secret is shown once and stored only as a digest.
public struct RegistrationToken: TypedResource {
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "RegistrationToken", plural: "registrationtokens",
        shortNames: ["rt"], categories: ["corbel"],
        schema: .object(
            "A token that lets hosts register.", required: ["spec"],
            [
                "spec": .object(
                    "The permissions and limits of the token.", required: ["expires"],
                    [
                        "secretDigest": .string("The SHA-256 digest of the token's secret, in hexadecimal.")
                            .matching("^[0-9a-f]{64}$", "64 hexadecimal digits").immutable,
                        "expires": .time("When the token expires."),
                        "revoked": .boolean("Whether the token has been revoked.").defaulting(to: false),
                        "approves": .boolean("Whether hosts that register with the token are approved automatically.")
                            .defaulting(to: true),
                        "maxUses": .integer(
                            "The maximum number of hosts that may register with the token.", 1...1_000_000),
                        "hostLabels": .strings("The labels of hosts that register with the token."),
                    ]),
                "status": .object(
                    "How the token has been used.",
                    [
                        "uses": .integer("The number of hosts that have registered with the token."),
                        "lastUsed": .time("When a host last registered with the token."),
                        "conditions": .conditions,
                    ]),
            ]),
        columns: [
            .init("Expires", "string", .field(["spec", "expires"]), "When the token expires."),
            .init("Revoked", "boolean", .field(["spec", "revoked"]), "Whether the token has been revoked."),
            .init(
                "Uses", "integer", .firstOf([["status", "uses"]], otherwise: 0),
                "The number of hosts that have registered with the token."),
            .init(
                "MaxUses", "integer", .field(["spec", "maxUses"]),
                "The number of hosts that may register with the token; none for no limit."),
            .age,
        ])

    public var secretDigest: String? { json["spec", "secretDigest"]?.stringValue }
    public var expires: Timestamp? { json["spec", "expires"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) }
    public var isRevoked: Bool { json["spec", "revoked"]?.boolValue ?? false }
    public var approves: Bool { json["spec", "approves"]?.boolValue ?? true }
    public var maxUses: Int? { json["spec", "maxUses"]?.intValue }
    public var uses: Int {
        get { json["status", "uses"]?.intValue ?? 0 }
        set { json["status", "uses"] = JSONValue(newValue) }
    }
}
