import CorbelAPI
import Effects
import WebUI

/// The paths by which sections link to each other. A section adds those of its own in an extension.
enum ConsolePath {
    static let root = "/"
    static let newCluster = "/clusters/new"
    static let hosts = "/hosts"
    static let registration = "/registration"
    static let profiles = "/profiles"
    static let packs = "/packs"
    static let audit = "/audit"
    static let settings = "/settings"
    /// The user's own password, sessions and API keys.
    static let account = "/settings/account"
    static let system = "/system"
    static let setup = "/setup"
    static let signIn = "/session"
    static let signOut = "/session/end"
    /// Redirects to the identity provider.
    static let provider = "/session/oidc"
    /// The redirect URI of the identity provider of `default`. Those of other tenants are below it.
    static let callback = IdentityProvider.callbackPath(of: .default)
    /// Followed by a path of the API that opens or feeds a connection.
    static let streams = "/session/streams"
    static let theme = "/session/theme"

    /// Returns the path with these segments, each percent-encoded.
    static func of(_ segments: some Sequence<String>) -> String {
        "/" + segments.map(PercentEncoding.encode).joined(separator: "/")
    }

    static func cluster(_ cluster: some Resource) -> String { Self.cluster(cluster.namespace, cluster.name) }
    static func cluster(_ namespace: String, _ name: String) -> String { of(["clusters", namespace, name]) }
    static func update(_ update: some Resource) -> String { Self.update(update.namespace, update.name) }
    static func update(_ namespace: String, _ name: String) -> String { of(["updates", namespace, name]) }
    static func host(_ host: some Resource) -> String { Self.host(host.namespace, host.name) }
    static func host(_ namespace: String, _ name: String) -> String { of(["hosts", namespace, name]) }
    static func profile(_ profile: some Resource) -> String { Self.profile(profile.namespace, profile.name) }
    static func profile(_ namespace: String, _ name: String) -> String { of(["profiles", namespace, name]) }

    /// Returns the path of the sign-in page, which continues to the given page afterwards.
    static func signIn(before path: String) -> String { signIn + query(before: path) }

    private static func query(before path: String) -> String {
        let target = destination(path)
        return target == root ? "" : "?to=" + PercentEncoding.encode(target)
    }

    /// The maximum length of a destination, so that it fits into a cookie even if every character is percent-encoded.
    private static let maxDestinationLength = 1000

    /// Returns the page to open after signing in. It is always on this server, which prevents open redirects:
    /// browsers read `//host` and `/\host` as another server.
    static func destination(_ requested: String?) -> String {
        guard let bytes = requested?.utf8, bytes.count <= maxDestinationLength, bytes.starts(with: "/".utf8),
            !bytes.starts(with: "//".utf8), bytes.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != UInt8(ascii: "\\") })
        else { return root }
        return String(bytes)
    }
}
