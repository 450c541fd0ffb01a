import APIServer
import Audit
import Components
import CorbelAPI
import Effects
import HTTPServer
import Helm
import History
import HostRegistration
import HubRegistry
import HubStorage
import Logging
import PKI
import Packs
import Registry
import ResourceClient
import ResourceStore
import Synchronization
import YAML

/// The parts of a hub that its request handlers and its background work share.
struct HubComponents: Sendable {
    let environment: HubEnvironment
    let store: any ResourceStore
    let index: ObjectIndex
    let keys: ServingKeys
    let access: AccessControl
    let handshakes: HandshakeQueue
    let replica: HubReplica?
    let quotas: QuotaStorage
    /// The registry for snapshots and layers. They have room beyond a tenant's limits, so that pushes cannot stop them.
    let registry: Registry
    /// The same registry for what users push and import.
    let userRegistry: Registry
    let patches: PatchService
    let hostBudget: HostWriteBudget
    let server: APIServer
    /// The API, as ``HubServer/systemUser``.
    let client: any ResourceClient
    let audit: AuditLog
    let timeline: TimelineWriter
    let traffic: TrafficRecorder
    let heartbeats: HeartbeatMonitor
    let sessions: HostSessions
    let peers: HubPeers
    let messenger: SiteMessenger
    let importer: RegistryImporter
    let resolver: HubResolver
    let runtime: ComponentRuntime

    /// Opens the keys, the registry and the audit log, and creates the objects and roles that every hub has.
    init(opening base: any ResourceStore, in environment: HubEnvironment) async throws {
        let store = try await EncryptedStore(base, key: try await environment.directory.ensureRecoveryKey())
        try await environment.directory.recordUse(of: store.recoveryKey)
        let time = environment.time
        self.environment = environment
        self.store = store
        runtime = ComponentRuntime(time: time, logger: environment.logger)
        keys = try await ServingKeys(in: environment.directory, store: store)
        index = ObjectIndex(store: store, time: time)
        access = try environment.accessControl(for: store, index, keys)
        handshakes = HandshakeQueue(time: time, logger: environment.logger)
        let peerClients = PeerClients(ca: keys.ca, time: time, random: environment.random)
        replica = HubReplica(base, clients: peerClients, in: environment)
        let content = try await environment.openRegistry(of: replica)
        quotas = QuotaStorage(of: content, limitsFrom: access.reader, hasHeadroom: false, time: time)
        userRegistry = Registry(storage: quotas, time: time, random: environment.random)
        registry = Registry(
            storage: QuotaStorage(of: content, limitsFrom: access.reader, hasHeadroom: true, time: time), time: time,
            random: environment.random)
        patches = PatchService(
            registry: userRegistry, workers: environment.backgroundWorkers, time: time, logger: environment.logger)
        hostBudget = HostWriteBudget(time: time)
        let plugins = HubAdmission.plugins(access, store, registry, keys, hostBudget, in: environment)
        // Last, since it takes longest.
        let plans = PlanAdmission(registry: registry, authorizer: access.authorizer, time: time)
        server = environment.apiServer(for: store, index, access, plugins + [plans])
        client = server.client(as: HubServer.systemUser)
        timeline = TimelineWriter(client: client, time: time, logger: environment.logger)
        traffic = TrafficRecorder(timeline: timeline)
        try await BootstrapObjects(client: client).create()
        try await access.bootstrap(client)
        audit = try await environment.openAudit()
        heartbeats = HeartbeatMonitor(environment.heartbeats, client: client, time: time, logger: environment.logger)
        sessions = HostSessions(time: time)
        peers = HubPeers(
            client: client, time: time, random: environment.random, logger: environment.logger,
            onLoss: heartbeats.recordLossOfHub, clients: { try peerClients.client(of: $0, pool: $1) })
        messenger = SiteMessenger(sessions: sessions, peers: peers, time: time)
        importer = RegistryImporter(
            store: userRegistry, workers: environment.workers, policy: environment.configuration.destinations,
            time: time)
        // Unlike the other keys, that of the host CA lasts as long as the hub. Its backups and its peers have it too.
        resolver = HubResolver(
            client: client, registry: registry, importer: importer, helm: Helm.installed, workers: environment.workers,
            secret: try keys.hostCA.privateKey.bytes, dryRuns: SiteDryRuns(messenger), providers: environment.providers,
            time: time)
        if environment.configuration.runsControllers { plans.resolver.withLock { [resolver] in $0 = resolver } }
    }

    var identity: HubIdentity {
        let configuration = environment.configuration
        return HubIdentity(
            directory: environment.directory, ca: keys.ca,
            ownNames: ["localhost", "127.0.0.1", "::1", configuration.host]
                + (configuration.servicesDomain.map { ["*.\($0)"] } ?? []),
            alternativeNames: configuration.alternativeNames, nextCA: keys.nextCA)
    }
}

extension QuotaStorage {
    fileprivate convenience init(
        of registry: Registry, limitsFrom client: any ResourceClient, hasHeadroom: Bool, time: any TimeSource
    ) {
        self.init(
            of: registry, time: time,
            tenant: { name in
                guard var tenant = try await client.find(Tenant.self, name: name.rawValue) else { return nil }
                if hasHeadroom {
                    tenant.storageLimit = tenant.storageLimit.map { $0 + max(1, $0 / 4) }
                    tenant.uploadLimit = max(tenant.uploadLimit ?? 0, Tenant.defaultUploadLimit)
                }
                return tenant
            }, projects: { try await client.list(Namespace.self).map(\.name) })
    }
}

extension HubEnvironment {
    fileprivate func accessControl(
        for store: any ResourceStore, _ index: ObjectIndex, _ keys: ServingKeys
    ) throws -> AccessControl {
        AccessControl(
            store: store,
            reader: HubServer.client(
                of: store, index: index, time: time, random: random, version: configuration.version),
            tokens: AccessTokenVerifier(try keys.tokenSigner.verifier),
            certificates: ClientCertificates(cas: keys.cas.map(\.info), hostCAs: [keys.hostCA.info]),
            provider: provider,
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
        for store: any ResourceStore, _ index: ObjectIndex, _ access: AccessControl, _ plugins: [any AdmissionPlugin]
    ) -> APIServer {
        let settings = APIServer.Configuration(
            registry: .hub, authorizer: access.authorizer, plugins: plugins, version: configuration.version,
            tokenReviewer: { try await access.authenticator.unscopedUser(ofToken: $0) },
            readYAML: { try JSONValue(yaml: $0) })
        return APIServer(settings, store: store, index: index, clock: time, random: random)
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
