/// The value of a variable in a revision, or the location of the value if the variable is sensitive.
public struct RevisionVariable: NestedObject {
    public final class Fields: Sendable {
        public let profile = Field<String>("profile", "The profile that declares the variable.", .required)
        public let name = Field<String>("name", "The variable's name.", .required)
        public let value = Field<JSONValue?>("value", "The value; absent for a sensitive variable.")
        public let secret = Field<SecretReference?>(
            "secretRef", "The Secret entry that contains the value of a sensitive variable.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }

    public init(profile: String, name: String, value: JSONValue? = nil, secret: SecretReference? = nil) {
        json = [:]
        self.profile = profile
        self.name = name
        self.value = value
        self.secret = secret
    }

    /// An entry of a Secret in the cluster's namespace.
    public struct SecretReference: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the Secret.", .required)
            public let key = Field<String>("key", "The key of the entry.", .required)
        }

        public static let fields = Fields()
        public var json: JSONValue
        public init(json: JSONValue) { self.json = json }

        public init(name: String, key: String) {
            json = [:]
            self.name = name
            self.key = key
        }
    }
}
