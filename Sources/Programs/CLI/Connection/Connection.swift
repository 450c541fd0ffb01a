import Administration
import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Kubeconfig
import Planning
import RegistryClient
import Synchronization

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
    /// Shows a warning, unless the server has sent the same one, as it does with those of a plan for each object.
    let warn: @Sendable (String) -> Void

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

    /// The hub's endpoints for administrators.
    var administration: AdministrationClient { AdministrationClient(server: server, http: httpClient) }

    /// Returns the CA with which hosts verify the hub, in PEM.
    func hubCA() async throws -> String {
        try await client.document(CAHandler.path)["ca"]?.stringValue ?? ""
    }
}

extension CommandContext {
    var kubeconfigs: KubeconfigLoader {
        KubeconfigLoader(
            environment: environment, directory: directory, isInteractive: terminal.isInteractive, files: files,
            time: time)
    }

    /// Opens the connection that the options select for the duration of `body`.
    ///
    /// - Throws: ``UserFacingError``, with a specific message for a missing kubeconfig, an unreachable server and an
    ///   expired certificate.
    func connected<Value: Sendable>(
        _ options: GlobalOptions, _ body: (Connection) async throws -> Value
    ) async throws -> Value {
        let context = try await kubeconfigs.load(options.kubeconfig).context(options.context)
        let shown = Mutex<Set<String>>([])
        let warn: @Sendable (String) -> Void = { [progress] text in
            if shown.withLock({ $0.insert(text).inserted }) { progress.event("warning: \(text)") }
        }
        return try await kubeconfigs.logIn(to: context, warn: warn) { login in
            do {
                return try await body(connection(to: context, as: login, namespace: options.namespace, warn: warn))
            } catch {
                throw ConnectionDiagnosis.diagnose(error, server: context.route)
            }
        }
    }

    private func connection(
        to context: KubeconfigFile.Context, as login: KubeconfigLoader.Login, namespace: String?,
        warn: @escaping @Sendable (String) -> Void
    ) -> Connection {
        let http = login.httpClient
        let registry = RegistryClient(url: context.server, http: http, reachesOtherHosts: false, time: time)
        return Connection(
            client: KubeClient(server: context.server, httpClient: http, registry: .hubOrSite), httpClient: http,
            server: context.server, contextName: context.name, namespace: namespace ?? context.namespace ?? "default",
            user: login.user, certificateExpiry: login.certificateExpiry, registry: registry,
            planning: PlanningClient(server: context.server, http: http, registry: registry, time: time) {
                [progress] in progress.event($0)
            }, warn: warn)
    }
}

extension ResourceRegistry {
    /// A kubeconfig may lead to either.
    fileprivate static let hubOrSite = ResourceRegistry(
        site.definitions + hub.definitions.filter { site[$0.groupKind] == nil })
}
