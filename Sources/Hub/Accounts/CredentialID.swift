/// The API key or the session with which a request was authenticated, as `UserInfo.extra` and the audit log name it.
public struct CredentialID: Sendable, Hashable, CustomStringConvertible {
    public enum Kind: String, Sendable {
        case apiKey = "APIKey"
        case session = "Session"
    }

    /// The key of `UserInfo.extra` that names a credential, as in Kubernetes.
    public static let extraKey = "authentication.kubernetes.io/credential-id"

    public var kind: Kind
    /// The name of the object in the system namespace of the user's tenant.
    public var name: String

    public init(_ kind: Kind, name: String) {
        self.kind = kind
        self.name = name
    }

    /// Reads `UserInfo.extra`; `nil` if the user has another kind of credential.
    public init?(extra: [String: [String]]) {
        let parts = (extra[Self.extraKey]?.first ?? "").split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let kind = Kind(rawValue: String(parts[0])) else { return nil }
        self.init(kind, name: String(parts[1]))
    }

    public var description: String { "\(kind.rawValue)=\(name)" }
}
