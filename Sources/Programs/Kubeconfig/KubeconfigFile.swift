import CorbelAPI
import Effects
import Reports
import YAML

/// The parts of a kubeconfig (`v1`, kind `Config`) that clients need: contexts, each with a server and the
/// credentials for it. Several files can be merged into one.
public struct KubeconfigFile: Sendable {
    /// Inline data, or the path of a file that contains it.
    enum Content: Hashable {
        case data([UInt8])
        case file(String)
        case absent
    }

    /// A context with its cluster and its user.
    public struct Context: Sendable, Hashable {
        public var name: String
        /// The base of all URLs. Its host is the name that the server's certificate must contain.
        public var server: String
        /// Maps a `tls-server-name` to the host to connect to.
        var hosts: [String: String]
        var proxy: SocketEndpoint?
        public var namespace: String?
        var userName: String
        /// The path of the kubeconfig that contains the cluster. Relative paths in it start at its directory.
        var clusterFile: String
        /// The path of the kubeconfig that contains the user.
        var userFile: String
        var caBundle: Content
        var certificate: Content
        var privateKey: Content
        var token: String?
        /// The path of a file with a token, which is reread periodically.
        var tokenFile: String?
        var plugin: CredentialPlugin?
        var impersonated: ImpersonatedUser?

        /// The file that has both the cluster and the user; `nil` if they come from two files.
        public var file: String? { clusterFile == userFile ? userFile : nil }

        /// The server with its real host and its proxy, for error messages.
        public var route: String {
            server + hosts.values.map { " at \($0)" }.joined() + (proxy.map { " through the proxy \($0)" } ?? "")
        }
    }

    /// The files in order of precedence.
    private let documents: [(path: String, json: JSONValue)]

    /// Parses one file.
    ///
    /// - Parameter path: The path of the file, also for errors.
    /// - Throws: ``UserFacingError`` that names the line.
    public init(parsing text: String, from path: String) throws {
        let json: JSONValue
        do {
            json = try JSONValue(yaml: text)
        } catch {
            throw UserFacingError("\(path) is not valid YAML: \(error)", hint: Self.hint)
        }
        let kind = json["kind"]?.stringValue ?? ""
        // As in kubectl, an empty file has no contexts.
        guard kind == "Config" || json.isNull else {
            throw UserFacingError(
                "\(path) is not a kubeconfig: its kind must be Config, not \"\(kind)\"", hint: Self.hint)
        }
        documents = [(path, json)]
    }

    /// Merges files as kubectl does: the first file that defines a context, a cluster, a user or `current-context`
    /// wins. The fields of entries are not merged.
    init(merging files: [KubeconfigFile]) { documents = files.flatMap(\.documents) }

    private static let hint = "name another file with --kubeconfig"

    private var contextNames: [String] {
        let contexts = documents.flatMap { $0.json["contexts"]?.arrayValue ?? [] }
        return Set(contexts.compactMap { $0["name"]?.stringValue }).sorted()
    }

    /// Returns the context with a name; by default, the current one.
    public func context(_ requested: String?) throws -> Context {
        let name = requested ?? documents.compactMap { Self.text($0.json, "current-context") }.first ?? ""
        guard !name.isEmpty else {
            throw UserFacingError("the kubeconfig has no current context", hint: contextHint)
        }
        guard let context = entry("contexts", name, "context")?.json else {
            throw UserFacingError("the kubeconfig has no context \"\(name)\"", hint: contextHint)
        }
        let clusterName = context["cluster"]?.stringValue ?? ""
        let userName = context["user"]?.stringValue ?? ""
        guard let (clusterFile, cluster) = entry("clusters", clusterName, "cluster") else {
            throw UserFacingError(
                "the kubeconfig's context \"\(name)\" names the cluster \"\(clusterName)\", which does not exist")
        }
        guard let (userFile, user) = entry("users", userName, "user") else {
            throw UserFacingError(
                "the kubeconfig's context \"\(name)\" names the user \"\(userName)\", which does not exist")
        }
        try Self.checkCredentials(of: user, userName)
        let (server, hosts) = try Self.server(of: cluster, clusterName)
        return Context(
            name: name, server: server, hosts: hosts, proxy: try Self.proxy(of: cluster, clusterName, to: server),
            namespace: Self.text(context, "namespace"), userName: userName, clusterFile: clusterFile,
            userFile: userFile, caBundle: try Self.content(cluster, "certificate-authority", in: clusterName),
            certificate: try Self.content(user, "client-certificate", in: userName),
            privateKey: try Self.content(user, "client-key", in: userName), token: Self.text(user, "token"),
            tokenFile: Self.text(user, "tokenFile"),
            plugin: try user["exec"].map { try CredentialPlugin(json: $0, of: userName) },
            impersonated: try ImpersonatedUser(json: user, of: userName))
    }

    private var contextHint: String {
        contextNames.isEmpty
            ? "it has no contexts; \(Self.hint)" : "choose one with --context: \(contextNames.joined(separator: ", "))"
    }

    /// Returns a context, cluster or user with the path of its file.
    private func entry(_ list: String, _ name: String, _ field: String) -> (path: String, json: JSONValue)? {
        for (path, json) in documents {
            let entry = json[list]?.arrayValue?.first { $0["name"]?.stringValue == name }
            if let entry { return entry[field].map { (path, $0) } }
        }
        return nil
    }

    /// Returns the base of all URLs, and the value of ``Context/hosts``.
    private static func server(
        of cluster: JSONValue, _ name: String
    ) throws -> (url: String, hosts: [String: String]) {
        guard let server = cluster["server"]?.stringValue, server.hasPrefix("https://") else {
            throw UserFacingError(
                "the server of the kubeconfig's cluster \"\(name)\" must start with https://")
        }
        guard cluster["insecure-skip-tls-verify"]?.boolValue != true else {
            throw UserFacingError(
                "the kubeconfig's cluster \"\(name)\" sets insecure-skip-tls-verify, which corbel does not support",
                hint: "put the server's CA into certificate-authority-data")
        }
        // Paths are appended to it.
        let url = server.hasSuffix("/") ? String(server.dropLast()) : server
        guard let serverName = text(cluster, "tls-server-name") else { return (url, [:]) }
        // If it were an IP address, the client would verify the address that it connects to instead.
        guard let endpoint = try? SocketEndpoint(String(url.dropFirst("https://".count))), IPAddress(serverName) == nil
        else {
            throw UserFacingError(
                "the kubeconfig's cluster \"\(name)\" has the tls-server-name \"\(serverName)\", which must be a DNS "
                    + "name, and requires a server of the form https://host:port")
        }
        return ("https://\(serverName):\(endpoint.port)", [serverName: endpoint.host])
    }

    /// - Parameter server: The base of all URLs.
    private static func proxy(of cluster: JSONValue, _ name: String, to server: String) throws -> SocketEndpoint? {
        guard let url = text(cluster, "proxy-url") else { return nil }
        guard let proxy = SocketEndpoint(proxy: url) else {
            // The URL may contain a password.
            throw UserFacingError(
                "the proxy-url of the kubeconfig's cluster \"\(name)\" must be http://host:port",
                hint: "connect directly, or through an HTTP proxy that requires no password")
        }
        // For an IP address, the client would verify the one that it connects to, which is the proxy's.
        let host = ServerURL(server)?.host ?? ""
        guard !host.hasPrefix("["), IPAddress(String(host)) == nil else {
            throw UserFacingError(
                "the kubeconfig's cluster \"\(name)\" has a proxy-url, with which corbel can verify a server only by a "
                    + "DNS name",
                hint: "set tls-server-name to one in the server's certificate: localhost for a hub, kubernetes for "
                    + "other clusters")
        }
        return proxy
    }

    /// - Throws: ``UserFacingError`` if the user has only credentials that this client cannot use. A leftover password
    ///   next to a certificate is ignored.
    private static func checkCredentials(of user: JSONValue, _ name: String) throws {
        func has(_ field: String) -> Bool { user[field].map { !$0.isNull && $0 != "" } ?? false }
        let supported = ["client-certificate", "client-certificate-data", "token", "tokenFile", "exec"]
        guard !supported.contains(where: has),
            let unsupported = ["username", "password", "auth-provider"].first(where: has)
        else { return }
        throw UserFacingError(
            "the kubeconfig's user \"\(name)\" has the field \(unsupported), which corbel does not support",
            hint: "use a token, a client certificate or an exec plugin instead")
    }

    /// Returns a string field; `nil` if it is empty, because some tools write unset fields as empty strings.
    private static func text(_ json: JSONValue, _ field: String) -> String? {
        let text = json[field]?.stringValue ?? ""
        return text.isEmpty ? nil : text
    }

    private static func content(_ json: JSONValue, _ field: String, in entry: String) throws -> Content {
        if let text = text(json, "\(field)-data") {
            guard let bytes = Base64.decode(text) else {
                throw UserFacingError("the kubeconfig's \(field)-data of \"\(entry)\" is not valid base64")
            }
            return .data(bytes)
        }
        return text(json, field).map { .file($0) } ?? .absent
    }
}
