public import CorbelAPI

/// An administrator of a host's local UI.
public enum LocalLogin {
    /// The arguments with which `openssl` reads a password from its input, and prints its hash.
    public static let hashArguments = ["passwd", "-6", "-stdin"]

    /// Returns user data with the account among its users.
    public static func adding(name: String, hash: String, to userData: JSONValue) -> JSONValue {
        let user: JSONValue = [
            "name": .string(name), "passwd": .string(hash.filter { !$0.isNewline }), "lock_passwd": false,
            "groups": ["corbel-admin"],
        ]
        var document = userData
        document["users"] = .array([user] + (userData["users"]?.arrayValue ?? []))
        return document
    }
}
