import APIMachinery
public import CorbelAPI
public import Effects
import EffectsLinux
import Networking
import PKI
import Reports

/// Finds a kubeconfig, reads it and the files that it names, and runs its credential plugin, as kubectl does.
public struct KubeconfigLoader: Sendable {
    /// The user of a context, and a client that authenticates as that user.
    public struct Login: Sendable {
        /// Renews the credentials when they expire.
        public let httpClient: any HTTPClient
        /// The impersonated user, or else the certificate's common name, or else the name of the kubeconfig's user
        /// entry, which may differ from the name that the server knows.
        public let user: String
        /// The time at which the client certificate expires; `nil` if there is none, or if a plugin renews it.
        public let certificateExpiry: Timestamp?
    }

    /// How to get a new client certificate.
    public static let renewalHint =
        "restart `corbel serve`, which writes a new admin.kubeconfig; for a site, run `corbel cluster kubeconfig`"
    /// How often a `tokenFile` is reread, as in client-go.
    private static let tokenFileInterval = Duration.seconds(60)

    let environment: [String: String]
    let directory: String
    let isInteractive: Bool
    private let files: any FileStore
    private let time: any TimeSource

    /// - Parameters:
    ///   - directory: The working directory.
    ///   - isInteractive: Whether a plugin can prompt the user.
    public init(
        environment: [String: String], directory: String, isInteractive: Bool, files: any FileStore,
        time: any TimeSource
    ) {
        self.environment = environment
        self.directory = directory
        self.isInteractive = isInteractive
        self.files = files
        self.time = time
    }

    /// Reads the kubeconfig at a path, or else the one that the environment selects.
    ///
    /// - Throws: `UserFacingError` if there is none, or if it is invalid.
    public func load(_ path: String?) async throws -> KubeconfigFile {
        let location = KubeconfigLocation(option: path, environment: environment)
        for candidate in location.candidates {
            var found: [KubeconfigFile] = []
            let paths = candidate.paths.map { $0.hasPrefix("/") ? $0 : "\(directory)/\($0)" }
            // Only root can look into the directory of the hub's service.
            for path in paths
            where candidate.isNamed ? try await files.exists(path) : (try? await files.exists(path)) == true {
                let text = String(repairing: try await files.read(path, limit: 4 << 20))
                found.append(try KubeconfigFile(parsing: text, from: path))
            }
            if !found.isEmpty { return KubeconfigFile(merging: found) }
        }
        throw location.missing
    }

    /// Connects to the server of a context for the duration of `body`.
    ///
    /// - Parameter warn: Receives each warning of the server once.
    /// - Throws: `UserFacingError` if the credentials cannot be read or have expired.
    public func logIn<Value: Sendable>(
        to context: KubeconfigFile.Context, warn: @escaping @Sendable (String) -> Void,
        _ body: (Login) async throws -> Value
    ) async throws -> Value {
        try requireHarmless(context)
        let credentials = try await credentials(of: context)
        let anonymous = ClientIdentity(
            caBundle: try await bytes(context.caBundle, relativeTo: context.clusterFile), proxy: context.proxy,
            hosts: context.hosts)
        let certificate = try credentials.certificateInfo()
        let httpClients = HTTPClientCache()
        let transport = try httpClients.httpClient(for: credentials.identity(from: anonymous))
        let httpClient = AuthorizedHTTPClient(credentials, as: context.impersonated, warn: warn, time: time) {
            try httpClients.httpClient(for: $0.identity(from: anonymous))
        } renewing: {
            try await self.credentials(of: context)
        }
        let login = Login(
            httpClient: httpClient,
            user: context.impersonated?.name ?? certificate?.subject.commonName ?? context.userName,
            certificateExpiry: context.plugin == nil ? certificate?.validity.notAfter : nil)
        return try await transport.use { _ in try await body(login) }
    }

    /// Returns the credentials of a context's user. As in kubectl, `tokenFile` takes precedence over `token`, and
    /// both over `exec`.
    ///
    /// - Throws: `UserFacingError` if the client certificate has expired. A rejected certificate looks like a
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
            let text = String(repairing: try await bytes(.file(file), relativeTo: path))
            found.token = text.filter { !$0.isWhitespace }
            found.expiry = time.now + Self.tokenFileInterval
        }
        guard let end = try found.certificateInfo()?.validity.notAfter else { return found }
        if let problem = Self.problem(ofCertificateUntil: end, context: context.name, now: time.now) { throw problem }
        found.expiry = min(found.expiry ?? end, end)
        return found
    }

    /// Runs a plugin and returns its credentials. The user sees its messages, and may have to sign in.
    ///
    /// - Parameter kubeconfig: The path of the file that names the plugin.
    private func credentials(from plugin: CredentialPlugin, relativeTo kubeconfig: String) async throws -> Credentials {
        let name = "the kubeconfig's credential plugin \"\(plugin.program)\""
        guard isInteractive || !plugin.needsTerminal else {
            throw UserFacingError(
                "\(name) is interactive, but this is not a terminal",
                hint: "use a kubeconfig with a token or a certificate here")
        }
        let isPath = plugin.program.contains("/")
        let path = isPath ? absolute(plugin.program, relativeTo: kubeconfig) : plugin.program
        let result: CommandResult
        do {
            result = try await SubprocessRunner.interactive.run(plugin.command(path, for: self))
        } catch let error as EffectError where error.code == .notFound {
            throw UserFacingError("\(name) is not installed", hint: plugin.installHint)
        }
        guard result.isSuccess else {
            let reason = result.failureReason
            throw UserFacingError("\(name) failed" + (reason.isEmpty ? "" : ": \(reason)"))
        }
        guard let credentials = plugin.credentials(in: result.output) else {
            throw UserFacingError("\(name) returned neither a token nor a certificate with its key")
        }
        return credentials
    }

    /// A kubeconfig that another account can write, such as the hub's, may neither run a program nor have a file sent
    /// to a server.
    private func requireHarmless(_ context: KubeconfigFile.Context) throws {
        guard !context.isSelfContained else { return }
        for file in [context.userFile, context.clusterFile] {
            guard let foreign = FileOwnership.foreignPart(of: file, environment: environment) else { continue }
            throw UserFacingError(
                "\(file) names a program or a file, and another user can change \(foreign)",
                hint: "read the kubeconfig, and copy it to your home directory if you trust it. The hub writes no such "
                    + "entry: if this is its file, the hub may have been broken into")
        }
    }

    /// Returns an error if the client certificate has expired.
    static func problem(ofCertificateUntil end: Timestamp, context: String, now: Timestamp) -> UserFacingError? {
        guard end < now else { return nil }
        let age = HumanDuration.text(now - end)
        return .connection(
            "the client certificate of the context \"\(context)\" expired \(age) ago, at \(end)", hint: renewalHint)
    }

    private func bytes(_ content: KubeconfigFile.Content, relativeTo path: String) async throws -> [UInt8] {
        switch content {
        case .data(let bytes): bytes
        case .absent: []
        case .file(let file): try await files.read(absolute(file, relativeTo: path), limit: 1 << 20)
        }
    }

    /// Resolves a path in a kubeconfig against that kubeconfig's directory.
    private func absolute(_ file: String, relativeTo kubeconfig: String) -> String {
        let directory = kubeconfig[..<(kubeconfig.lastIndex(of: "/") ?? kubeconfig.startIndex)]
        return file.hasPrefix("/") ? file : "\(directory)/\(file)"
    }
}
