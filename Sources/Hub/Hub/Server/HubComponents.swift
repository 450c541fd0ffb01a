import APIServer
import Audit
import CorbelAPI
import HTTPServer
import Helm
import HostRegistration
import Logging
import PKI
import Packs
import Registry
import ResourceClient
import ResourceStore
import YAML

/// The parts of a hub that its request handlers and its background work share.
struct HubComponents: Sendable {
    let environment: HubEnvironment
    let store: any ResourceStore
    let keys: ServingKeys
    let access: AccessControl
    let handshakes: HandshakeQueue
    let replica: HubReplica?
    let quotas: QuotaStorage
    let registry: Registry
    let hostBudget: HostWriteBudget
    let server: APIServer
    /// The API, as ``HubServer/systemUser``.
    let client: any ResourceClient
    let audit: AuditLog
    let heartbeats: HeartbeatMonitor
    let sessions: HostSessions
    let peers: HubPeers
    let messenger: SiteMessenger
    let importer: RegistryImporter
    let resolver: HubResolver

    /// Opens the keys, the registry and the audit log, and creates the objects and roles that every hub has.
    init(opening base: any ResourceStore, in environment: HubEnvironment) async throws {
        let store = try await EncryptedStore(base, key: try await environment.directory.ensureRecoveryKey())
        try await environment.directory.recordUse(of: store.recoveryKey)
        let time = environment.time
        self.environment = environment
        self.store = store
        keys = try await ServingKeys(in: environment.directory)
        access = try environment.accessControl(for: store, keys)
        handshakes = HandshakeQueue(time: time, logger: environment.logger)
        let peerClients = PeerClients(ca: keys.ca, time: time, random: environment.random)
        replica = HubReplica(base, clients: peerClients, in: environment)
        quotas = QuotaStorage(
            of: try await environment.openRegistry(of: replica), time: time,
            tenant: { [access] in try await access.reader.find(Tenant.self, name: $0.rawValue) },
            projects: { [access] in try await access.reader.list(Namespace.self).map(\.name) })
        registry = Registry(storage: quotas, time: time, random: environment.random)
        hostBudget = HostWriteBudget(time: time)
        let plugins = HubAdmission.plugins(access, store, registry, keys.revisionSigner, hostBudget, in: environment)
        server = environment.apiServer(for: store, access, plugins)
        client = server.client(as: HubServer.systemUser)
        try await BootstrapObjects(client: client).create()
        try await access.bootstrap(client)
        audit = try await environment.openAudit()
        heartbeats = HeartbeatMonitor(environment.heartbeats, client: client, time: time, logger: environment.logger)
        sessions = HostSessions(time: time)
        peers = HubPeers(
            client: client, time: time, random: environment.random, logger: environment.logger,
            clients: { try peerClients.client(of: $0, pool: $1) })
        messenger = SiteMessenger(sessions: sessions, peers: peers, time: time)
        importer = RegistryImporter(
            store: registry, workers: environment.workers, policy: environment.configuration.destinations, time: time)
        // Unlike the signing keys, the CA's key lasts as long as the hub. Its backups and its peers have it too.
        resolver = HubResolver(
            client: client, registry: registry, importer: importer, helm: Helm.installed, workers: environment.workers,
            secret: try keys.ca.privateKey.bytes, dryRuns: SiteDryRuns(messenger), providers: environment.providers,
            time: time)
    }

    var identity: HubIdentity {
        let configuration = environment.configuration
        return HubIdentity(
            directory: environment.directory, ca: keys.ca,
            ownNames: ["localhost", "127.0.0.1", "::1", configuration.host],
            alternativeNames: configuration.alternativeNames)
    }
}

extension HubEnvironment {
    fileprivate func accessControl(for store: any ResourceStore, _ keys: ServingKeys) throws -> AccessControl {
        AccessControl(
            store: store,
            reader: HubServer.client(of: store, time: time, random: random, version: configuration.version),
            tokens: AccessTokenVerifier(try keys.tokenSigner.verifier),
            certificates: ClientCertificates(cas: [keys.ca.info], hostCAs: [keys.hostCA.info]), provider: provider,
            destinations: configuration.destinations, passwordCost: configuration.passwordCost, time: time,
            random: random, logger: logger)
    }

    fileprivate func openRegistry(of replica: HubReplica?) async throws -> Registry {
        if let replica { return Registry(storage: replica.storage, time: time, random: random) }
        if let bucket = configuration.bucket {
            return Registry(storage: try await bucket.open(files: files, time: time), time: time, random: random)
        }
        if configuration.sharesStore {
            logger.warning("the registry is in the data directory; pass --registry-bucket before you add another hub")
        }
        return Registry(directory: directory.registryPath, files: files, time: time, random: random)
    }

    fileprivate func apiServer(
        for store: any ResourceStore, _ access: AccessControl, _ plugins: [any AdmissionPlugin]
    ) -> APIServer {
        let settings = APIServer.Configuration(
            registry: .hub, authorizer: access.authorizer, plugins: plugins, version: configuration.version,
            tokenReviewer: { try await access.authenticator.user(ofToken: $0) },
            readYAML: { try JSONValue(yaml: $0) })
        return APIServer(settings, store: store, clock: time, random: random)
    }

    fileprivate func openAudit() async throws -> AuditLog {
        try await AuditLog.open(
            AuditDirectory(path: directory.auditPath), files: files, time: time, version: configuration.version,
            logger: logger)
    }

    fileprivate var heartbeats: HeartbeatMonitor.Configuration {
        var heartbeats = HeartbeatMonitor.Configuration(
            timeout: configuration.heartbeatTimeout, isShared: configuration.sharesStore)
        guard heartbeats.isShared else { return heartbeats }
        // A heartbeat takes one check at each hub to reach the leader, and both must fit into the grace period.
        heartbeats.checkInterval = min(heartbeats.checkInterval, heartbeats.timeout / 10)
        return heartbeats
    }
}
