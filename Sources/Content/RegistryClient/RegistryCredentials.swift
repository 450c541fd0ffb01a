public import APICore

/// A user name and a password or an access token for a registry. Its description does not reveal the password.
public struct RegistryCredentials: Sendable, Hashable, CustomStringConvertible {
    public let username: String
    private let password: String

    public init(username: String, password: String) {
        self.username = username
        self.password = password
    }

    /// Looks up credentials in Docker's `config.json`, or in a file of the same format (containers-auth.json(5)).
    ///
    /// - Parameter name: A registry's host, which a repository may follow, such as `quay.io/team/app`. The most
    ///   specific entry wins.
    /// - Returns: `nil` if no entry with a password matches.
    public init?(authFile: JSONValue, for name: String) {
        let entries = authFile["auths"]?.objectValue ?? [:]
        let matching = entries.keys.sorted().filter { "\(name)/".hasPrefix(Self.scope(ofKey: $0) + "/") }
        let found = matching.sorted { Self.scope(ofKey: $0).count > Self.scope(ofKey: $1).count }
            .compactMap { entries[$0].flatMap(Self.init(entry:)) }
        guard let first = found.first else { return nil }
        self = first
    }

    private init?(entry: JSONValue) {
        let pair = entry["auth"]?.stringValue.flatMap(Base64.decode).map { String(repairing: $0) }
        if let parts = pair?.split(separator: ":", maxSplits: 1), parts.count == 2 {
            self.init(username: String(parts[0]), password: String(parts[1]))
        } else if let username = entry["username"]?.stringValue, let password = entry["password"]?.stringValue {
            self.init(username: username, password: password)
        } else {
            return nil
        }
    }

    /// The value of an `Authorization` header (RFC 7617).
    public var basicAuthorization: String { "Basic " + Base64.encode(Array("\(username):\(password)".utf8)) }

    public var description: String { "credentials of \(username)" }

    /// Docker writes some keys as URLs, such as `https://index.docker.io/v1/`, of which only the host counts.
    private static func scope(ofKey key: String) -> String {
        let scope = ServerURL(key)?.authority ?? key
        return ["index.docker.io", "registry-1.docker.io"].contains(scope) ? "docker.io" : scope
    }
}
