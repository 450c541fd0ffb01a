/// A group of users. Its name, with the tenant's prefix, is a group that roles can be bound to.
public struct Team: TypedResource, JSONView {
    public final class Fields: Sendable {
        private let spec = FieldSchema("spec", "The members of the team.")
        public let members = Field<[String]>(
            "spec.members",
            "Users, without the tenant's prefix: `ada` for a User, `oidc:ada@example.com` for a user of the "
                + "IdentityProvider.", .set, .count(0...1000), .each(.length(1...320)), .omitEmpty)
        public let providerGroups = Field<[String]>(
            "spec.providerGroups",
            "Groups whose members belong to the team, named as the identity provider names them.", .set,
            .count(0...100), .each(.length(1...320)), .omitEmpty)
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public static let definition = ResourceDefinition(
        group: APIGroup.corbel, version: "v1alpha1", kind: "Team", plural: "teams",
        schema: schema("A group of users, in their tenant's system namespace."), hasStatus: false,
        columns: [
            .init("Members", "integer", .count(["spec", "members"])),
            .init("ProviderGroups", "integer", .count(["spec", "providerGroups"])), .age,
        ])
}
