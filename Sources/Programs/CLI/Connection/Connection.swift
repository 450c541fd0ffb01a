import CorbelAPI
import Effects
import Networking
import KubeClient
import PKI

/// A connection to a server, and the identity that it uses.
struct Connection: Sendable {
    let client: KubeClient
    /// The client's client, for requests outside the resource API. It adds the credentials.
    let httpClient: any HTTPClient
    let server: String
    let contextName: String
    /// The namespace for commands that do not name one.
    let namespace: String
    /// The impersonated user, or the one in the client certificate. With a token, the kubeconfig's name for the user,
    /// which the server may know under another one.
    let user: String
    /// The time at which the kubeconfig's client certificate expires; `nil` if it has none, or if a plugin renews it.
    let certificateExpiry: Timestamp?

    /// Returns a client for the kinds that the server serves, and a resolver for their names.
    func discovering() async throws -> (client: KubeClient, kinds: KindResolver) {
        let registry = try await client.discover()
        return (client.using(registry), KindResolver(registry))
    }
}

extension CommandContext {
    /// How often a file with a token is read again, as by kubectl.
    private static let tokenFileInterval = Duration.seconds(60)

    /// Opens the connection that the options select for the duration of `body`.
    ///
    /// - Throws: ``CommandFailure``, with a specific message for a missing kubeconfig, an unreachable server and an
    ///   expired certificate.
    func connected<Answer: Sendable>(
        _ options: GlobalOptions, _ body: (Connection) async throws -> Answer
    ) async throws -> Answer {
        let context = try await kubeconfig(options.kubeconfig).context(options.context)
        let credentials = try await credentials(of: context)
        let anonymous = ClientIdentity(
            authorities: try await bytes(context.authority, besides: context.clusterFile), proxy: context.proxy,
            hosts: context.hosts)
        let certificate = try credentials.certificateInfo()
        let httpClients = HTTPClientCache()
        let transport = try httpClients.httpClient(for: credentials.identity(from: anonymous))
        let httpClient = AuthorizedHTTPClient(credentials, as: context.impersonated, time: time) {
            try httpClients.httpClient(for: $0.identity(from: anonymous))
        } renewing: {
            try await self.credentials(of: context)
        }
        let connection = Connection(
            client: KubeClient(server: context.server, httpClient: httpClient, registry: .site), httpClient: httpClient,
            server: context.server, contextName: context.name,
            namespace: options.namespace ?? context.namespace ?? "default",
            user: context.impersonated?.name ?? certificate?.subject.commonName ?? context.userName,
            certificateExpiry: context.plugin == nil ? certificate?.validity.notAfter : nil)
        do {
            return try await transport.use { _ in try await body(connection) }
        } catch {
            throw ConnectionDiagnosis.diagnose(error, server: context.place)
        }
    }

    private func kubeconfig(_ option: String?) async throws -> KubeconfigFile {
        let location = KubeconfigLocation(option: option, environment: environment)
        for candidate in location.candidates {
            var found: [KubeconfigFile] = []
            for path in candidate.paths.map({ absolute($0) }) where try await files.exists(path) {
                let text = String(decoding: try await files.read(path, limit: 4 << 20), as: UTF8.self)
                found.append(try KubeconfigFile(parsing: text, from: path))
            }
            if !found.isEmpty { return KubeconfigFile(merging: found) }
        }
        throw location.missing
    }

    /// Returns the credentials of a context's user. As for kubectl, a token in a file precedes one in the kubeconfig,
    /// and both precede a plugin.
    ///
    /// - Throws: ``CommandFailure`` if the client certificate has expired. A server that refuses it looks like one that
    ///   restarts, so a command that waits would retry for ever.
    private func credentials(of context: KubeconfigFile.Context) async throws -> Credentials {
        let path = context.userFile
        var found: Credentials
        if context.token == nil, context.tokenFile == nil, let plugin = context.plugin {
            found = try await credentials(from: plugin, besides: path)
        } else {
            found = Credentials(
                token: context.token, certificate: try await bytes(context.certificate, besides: path),
                privateKey: try await bytes(context.privateKey, besides: path))
        }
        if let file = context.tokenFile {
            let text = String(decoding: try await bytes(.file(file), besides: path), as: UTF8.self)
            found.token = text.filter { !$0.isWhitespace }
            found.expiry = time.now + Self.tokenFileInterval
        }
        guard let end = try found.certificateInfo()?.validity.notAfter else { return found }
        if let problem = ConnectionDiagnosis.problem(ofCertificateUntil: end, context: context.name, now: time.now) {
            throw problem
        }
        found.expiry = min(found.expiry ?? end, end)
        return found
    }

    private func bytes(_ content: KubeconfigFile.Content, besides path: String) async throws -> [UInt8] {
        switch content {
        case .data(let bytes): bytes
        case .absent: []
        case .file(let file): try await files.read(absolute(file, besides: path), limit: 1 << 20)
        }
    }

    /// Returns the absolute path of a file that a kubeconfig names, relative to its own directory.
    func absolute(_ file: String, besides kubeconfig: String) -> String {
        let directory = kubeconfig[..<(kubeconfig.lastIndex(of: "/") ?? kubeconfig.startIndex)]
        return file.hasPrefix("/") ? file : "\(directory)/\(file)"
    }
}
