import APIServer
import CorbelAPI

/// The addresses of the console.
enum ConsolePath {
    static let root = SessionCookie.path + "/"
    static let hosts = root + "hosts"
    /// The list of clusters, without the script choosing the last project again.
    static let anotherProject = root + "?choose=project"
    static let signIn = root + "session"
    static let signOut = signIn + "/end"
    /// Leads to the page of the identity provider.
    static let provider = signIn + "/oidc"
    /// Where the identity provider returns browsers.
    static let callback = provider + "/callback"

    /// Returns the components of a path after `/console/`; `nil` if the path is outside the console or has empty
    /// ones.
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
    /// Returns the path that leads to the page of the identity provider, and to the given page afterwards.
    static func provider(before path: String) -> String { provider + query(before: path) }

    private static func query(before path: String) -> String {
        let wanted = destination(path)
        return wanted == root ? "" : "?to=\(wanted)"
    }

    /// The longest address of a page that a cookie has room for, even if every character is encoded.
    private static let longestDestination = 1000

    /// Returns the page to open after signing in, which is always one of the console's, whatever the address says.
    static func destination(_ wanted: String?) -> String {
        guard let wanted, wanted.hasPrefix(root), wanted.utf8.count <= longestDestination,
            wanted.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F })
        else { return root }
        return wanted
    }

    static func host(_ host: some Resource) -> String { "\(root)hosts/\(host.namespace)/\(host.name)" }
}

/// The static files that pages load.
enum Asset: String, Sendable, CaseIterable {
    case style = "console.css"
    case script = "console.js"

    var contentType: String {
        switch self {
        case .style: "text/css; charset=utf-8"
        case .script: "text/javascript; charset=utf-8"
        }
    }

    var content: [UInt8] {
        switch self {
        case .style: PackageResources.console_css
        case .script: PackageResources.console_js
        }
    }
}
