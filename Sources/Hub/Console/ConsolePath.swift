import APIServer
import CorbelAPI

/// The console's URL paths.
enum ConsolePath {
    static let root = SessionCookie.path + "/"
    static let hosts = root + "hosts"
    /// The list of clusters, without the script choosing the last project again.
    static let anotherProject = root + "?choose=project"
    static let signIn = root + "session"
    static let signOut = signIn + "/end"
    /// Redirects to the identity provider.
    static let provider = signIn + "/oidc"
    /// The identity provider's redirect URI.
    static let callback = provider + "/callback"

    /// Returns the components of a path after `/console/`; `nil` if the path is outside the console or has an
    /// empty component.
    static func parts(of path: String) -> [String]? {
        guard path.hasPrefix(root) else { return nil }
        let parts = path.dropFirst(root.count).split(separator: "/", omittingEmptySubsequences: false).map(String.init)
        if parts == [""] { return [] }
        return parts.contains("") ? nil : parts
    }

    static func of(_ parts: some Sequence<String>) -> String { root + parts.joined(separator: "/") }

    static func asset(_ asset: Asset) -> String { "\(root)assets/\(asset.rawValue)" }
    static func cluster(_ object: some Resource) -> String { cluster(object.namespace, object.name) }
    static func cluster(_ namespace: String, _ name: String) -> String { "\(root)clusters/\(namespace)/\(name)" }
    static func update(_ update: ClusterUpdate) -> String { "\(root)updates/\(update.namespace)/\(update.name)" }
    /// Returns the path of the sign-in page, which continues to the given page afterwards.
    static func signIn(before path: String) -> String { signIn + query(before: path) }
    /// Returns the path that signs in with the identity provider, and then continues to the given page.
    static func provider(before path: String) -> String { provider + query(before: path) }

    private static func query(before path: String) -> String {
        let target = destination(path)
        return target == root ? "" : "?to=\(target)"
    }

    /// The maximum length of a destination, so that it fits into a cookie even if every character is percent-encoded.
    private static let maxDestinationLength = 1000

    /// Returns the page to open after signing in. It is always within the console, which prevents open redirects.
    static func destination(_ requested: String?) -> String {
        guard let requested, requested.hasPrefix(root), requested.utf8.count <= maxDestinationLength,
            requested.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else { return root }
        return requested
    }

    /// Returns the path in the QR code on a machine's screen.
    static func pairing(_ host: ObjectKey, _ code: PairingCode) -> String {
        "\(root)hosts/\(host.namespace)/\(host.name)/\(code.digits)"
    }

    static func host(_ host: some Resource) -> String { "\(root)hosts/\(host.namespace)/\(host.name)" }
}
