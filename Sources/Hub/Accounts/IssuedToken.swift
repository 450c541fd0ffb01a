public import CorbelAPI

/// A new secret, which the hub returns only once: the token of a session or of an API key, or a setup code.
public struct IssuedToken: Sendable, Hashable {
    /// The name of the Session or the APIKey; empty for a setup code.
    public var name: String
    public var token: String
    public var expires: Timestamp

    public init(name: String, token: String, expires: Timestamp) {
        self.name = name
        self.token = token
        self.expires = expires
    }

    init(json: JSONValue) throws(StatusError) {
        guard let token = json["token"]?.stringValue,
            let expires = json["expires"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
        else { throw StatusError(.internalError, "the server's response has no token; is it a hub?") }
        self.init(name: json["name"]?.stringValue ?? "", token: token, expires: expires)
    }

    /// Returns a kubeconfig that authenticates with the token.
    ///
    /// - Parameter caBundle: The CAs of the server as PEM; empty for those of the system.
    public func kubeconfig(
        named name: String = "corbel", server: String, caBundle: [UInt8], user: String, namespace: String
    ) -> JSONValue {
        var cluster: JSONValue = ["server": .string(server)]
        if !caBundle.isEmpty { cluster["certificate-authority-data"] = .string(Base64.encode(caBundle)) }
        let context: JSONValue = ["cluster": .string(name), "user": .string(user), "namespace": .string(namespace)]
        let credentials: JSONValue = ["token": .string(token)]
        return [
            "apiVersion": "v1", "kind": "Config", "current-context": .string(name),
            "clusters": [["name": .string(name), "cluster": cluster]],
            "contexts": [["name": .string(name), "context": context]],
            "users": [["name": .string(user), "user": credentials]],
        ]
    }

    public var json: JSONValue {
        var json: JSONValue = ["token": .string(token), "expires": .string(expires.rfc3339)]
        if !name.isEmpty { json["name"] = .string(name) }
        return json
    }
}
