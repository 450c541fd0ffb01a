import CorbelAPI
import Effects
import KubeClient
import Networking
import PKI
import Planning
import RegistryClient

/// A connection to a server, and the identity that it uses.
struct Connection: Sendable {
    let client: KubeClient
    /// The authenticated HTTP client of `client`, for requests outside the resource API.
    let httpClient: any HTTPClient
    let server: String
    let contextName: String
    /// The namespace for commands that do not name one.
    let namespace: String
    /// The impersonated user, or else the certificate's common name, or else the name of the kubeconfig's user entry,
    /// which may differ from the name that the server knows.
    let user: String
    /// The time at which the kubeconfig's client certificate expires; `nil` if it has none, or if a plugin renews it.
    let certificateExpiry: Timestamp?
    /// The hub's registry.
    let registry: RegistryClient
    /// Resolves clusters at the hub.
    let planning: PlanningClient

    /// Returns a client for the kinds that the server serves, and a resolver for their names.
    func discovering() async throws -> (client: KubeClient, kinds: KindResolver) {
        let registry = try await client.discover()
        return (client.using(registry), KindResolver(registry))
    }

    /// Returns an applier for the kinds that the server serves.
    func applier(force: Bool = false, isDryRun: Bool = false) async throws -> ObjectApplier {
        let (client, kinds) = try await discovering()
        return ObjectApplier(client: client, kinds: kinds, namespace: namespace, force: force, isDryRun: isDryRun)
    }

    /// The operating-system images at the server.
    var images: ImageCatalog { ImageCatalog(registry: registry) }
}

extension CommandContext {
    /// How often a `tokenFile` is reread, as in client-go.
    private static let tokenFileInterval = Duration.seconds(60)

    /// Opens the connection that the options select for the duration of `body`.
    ///
    /// - Throws: ``UserFacingError``, with a specific message for a missing kubeconfig, an unreachable server and an
    ///   expired certificate.
    func connected<Value: Sendable>(
        _ options: GlobalOptions, _ body: (Connection) async throws -> Value
    ) async throws -> Value {
        let context = try await kubeconfig(options.kubeconfig).context(options.context)
        let credentials = try await credentials(of: context)
        let anonymous = ClientIdentity(
            caBundle: try await bytes(context.caBundle, relativeTo: context.clusterFile), proxy: context.proxy,
            hosts: context.hosts)
        let certificate = try credentials.certificateInfo()
        let httpClients = HTTPClientCache()
        let transport = try httpClients.httpClient(for: credentials.identity(from: anonymous))
        let warn: @Sendable (String) -> Void = { [progress] in progress.event("warning: \($0)") }
        let httpClient = AuthorizedHTTPClient(credentials, as: context.impersonated, warn: warn, time: time) {
            try httpClients.httpClient(for: $0.identity(from: anonymous))
        } renewing: {
            try await self.credentials(of: context)
        }
        let registry = RegistryClient(url: context.server, http: httpClient, reachesOtherHosts: false, time: time)
        let connection = Connection(
            client: KubeClient(server: context.server, httpClient: httpClient, registry: .site), httpClient: httpClient,
            server: context.server, contextName: context.name,
            namespace: options.namespace ?? context.namespace ?? "default",
            user: context.impersonated?.name ?? certificate?.subject.commonName ?? context.userName,
            certificateExpiry: context.plugin == nil ? certificate?.validity.notAfter : nil, registry: registry,
            planning: PlanningClient(server: context.server, http: httpClient, registry: registry, time: time) {
                [progress] in progress.event($0)
            })
        do {
            return try await transport.use { _ in try await body(connection) }
        } catch {
            throw ConnectionDiagnosis.diagnose(error, server: context.route)
        }
    }

    /// Reads the kubeconfig that an option or the environment selects.
    func kubeconfig(_ option: String?) async throws -> KubeconfigFile {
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

    /// Returns the credentials of a context's user. As in kubectl, `tokenFile` takes precedence over `token`, and
    /// both over `exec`.
    ///
    /// - Throws: ``UserFacingError`` if the client certificate has expired. A rejected certificate looks like a
    ///   restarting server, so a waiting command would retry forever.
    private func credentials(of context: KubeconfigFile.Context) async throws -> Credentials {
        let path = context.userFile
        var found: Credentials
        if context.token == nil, context.tokenFile == nil, let plugin = context.plugin {
            found = try await credentials(from: plugin, relativeTo: path)
        } else {
            found = Credentials(
                token: context.token, certificate: try await bytes(context.certificate, relativeTo: path),
                privateKey: try await bytes(context.privateKey, relativeTo: path))
        }
        if let file = context.tokenFile {
            let text = String(decoding: try await bytes(.file(file), relativeTo: path), as: UTF8.self)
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

    private func bytes(_ content: KubeconfigFile.Content, relativeTo path: String) async throws -> [UInt8] {
        switch content {
        case .data(let bytes): bytes
        case .absent: []
        case .file(let file): try await files.read(absolute(file, relativeTo: path), limit: 1 << 20)
        }
    }

    /// Resolves a path in a kubeconfig against that kubeconfig's directory.
    func absolute(_ file: String, relativeTo kubeconfig: String) -> String {
        let directory = kubeconfig[..<(kubeconfig.lastIndex(of: "/") ?? kubeconfig.startIndex)]
        return file.hasPrefix("/") ? file : "\(directory)/\(file)"
    }
}
