public import Components
public import CorbelAPI
public import Effects
public import HostStorage
import HubSync
public import LocalUI
public import Logging
public import PKI
import ResourceClient

/// Runs the hub of a host with `managementMode: local`, and does for the local UI what concerns that hub.
public final class LocalManagement: LocalHubControl {
    private static let interval = Duration.seconds(5)
    private static let importAttempts = 3
    static let missingHub = "this OS image has no hub: build it with `corbel image build --hub`"

    public let follower: PlacementController
    private let hub: LocalHub
    private let inbox: BundleInbox
    private let logger: Logger
    private let bundleImport = Observed<LocalHubStatus.Job?>(nil)
    private let backup = Observed<LocalHubStatus.Job?>(nil)
    private let restore = Observed<LocalHubStatus.Job?>(nil)
    /// The key for the backup that is being uploaded. It reaches the disk only with the restored hub.
    private let restoreKey = Observed<RecoveryKey?>(nil)
    private let backupLock = AsyncSemaphore(width: 1)
    private let inboxLock = AsyncSemaphore(width: 1)

    private var effects: HostEffects { hub.effects }
    private var archive: HubArchive { HubArchive(hub: hub, inbox: inbox) }
    private var address: String { hub.layout.host.address }

    public init(_ configuration: AgentConfiguration, effects: HostEffects, logger: Logger) {
        let hub = LocalHub(layout: LocalHubLayout(host: configuration), effects: effects)
        self.hub = hub
        self.logger = logger
        follower = PlacementController(hub, logger: logger)
        inbox = BundleInbox(dataDirectory: configuration.dataDirectory, files: effects.files)
    }

    public var status: LocalHubStatus {
        let state = follower.state.value
        let placement = state.placement
        var status = LocalHubStatus()
        status.role = placement?.role
        status.isReady = isReady(state)
        status.hubs = placement?.role == .first ? [address] : placement?.hubs ?? []
        status.url = state.current.map(LocalHubLayout.url(ofHubAt:))
        status.clusterURL = placement?.endpoint.map(LocalHubLayout.url(ofHubAt:))
        status.wait = state.wait
        status.bundle = bundleImport.value
        status.backup = backup.value
        status.restore = restore.value
        return status
    }

    // MARK: Hosts

    public func startHub() async throws {
        try await requirePrograms()
        try requireNoRestore()
        try await follower.startHub()
    }

    public func makeLinkCode() async throws -> OneTimeCode {
        try requireOwnHub()
        let (code, expires) = try await hub.makeLinkCode()
        return OneTimeCode(text: code.text, expires: expires)
    }

    public func link(code: String) async throws {
        try requireNoRestore()
        try await follower.link(LinkCode(code))
        // What this host has from its installer may be older than what the hub has by now.
        if status.role == .client { try await effects.files.remove(inbox.directory) }
    }

    public func hosts() async throws -> [EdgeHost] { try await list(EdgeHost.self) }

    public func recoverHub() async throws { try await follower.recover() }

    // MARK: Bundles and the cluster

    public func uploadBundle(_ chunk: UploadChunk) async throws -> Int64 {
        try requireOwnHub()
        await inboxLock.enter()
        defer { inboxLock.leave() }
        guard bundleImport.value != .running else {
            throw StatusError(.conflict, "the hub is importing a bundle: wait until it has finished")
        }
        let stored = try await inbox.append(chunk)
        if stored == chunk.size { bundleImport.change { $0 = .running } }
        return stored
    }

    public func uploadDefinition(_ file: [UInt8]) async throws {
        try requireOwnHub()
        let json = try JSONValue(parsing: try await hub.corbel(["cluster", "definition", "-"], input: file))
        try await effects.files.makeDirectory(inbox.directory, mode: 0o700)
        try await effects.files.writeDurably(inbox.definition, json.encoded, mode: 0o600)
    }

    public func definition() async throws -> ClusterDefinition? {
        guard try await effects.files.exists(inbox.definition) else { return nil }
        let json = try JSONValue(parsing: try await effects.files.read(inbox.definition, limit: 16 << 20))
        return try ClusterDefinition(json, profiles: try await list(ClusterProfile.self))
    }

    public func createCluster(_ choices: ClusterDefinition.Choices) async throws {
        guard let definition = try await self.definition() else {
            throw StatusError(.notFound, "this host has no cluster definition: upload one")
        }
        let clusters = try await list(EdgeCluster.self)
        if let existing = clusters.first(where: { hasThisHost($0) || $0.name == definition.cluster.name }) {
            throw StatusError(.alreadyExists, "the hub has the cluster \(existing.name): change it in the console")
        }
        try await hub.apply(try definition.objects(with: choices, on: hub.layout.host.name))
        try await effects.files.remove(inbox.definition)
    }

    public func cluster() async throws -> EdgeCluster? { try await list(EdgeCluster.self).first(where: hasThisHost) }

    private func hasThisHost(_ cluster: EdgeCluster) -> Bool {
        let name = hub.layout.host.name
        return cluster.members.contains(name) || cluster.pools.contains { $0.hosts.contains(name) }
    }

    // MARK: Backups

    public var backupDirectory: String { archive.directory }

    public func backups() async throws -> [FileEntry] { try await archive.list() }

    public func recoveryKey() async throws -> String {
        // The hub records that the key is saved. But a hub that does not start is one of the reasons for a restore.
        if status.isReady { _ = try? await hub.corbel(["hub", "recovery-key"], timeout: .seconds(10)) }
        if try await !effects.files.exists(hub.layout.recoveryKey) { try requireOwnHub() }
        return String(repairing: try await effects.files.read(hub.layout.recoveryKey, limit: 4096))
    }

    public func prepareRestore(with key: RecoveryKey) throws {
        try requireNoRestore()
        guard status.role == nil else { throw PlacementController.alreadyLinked }
        restoreKey.change { $0 = key }
    }

    private func requireRestoreKey() throws -> RecoveryKey {
        if let key = restoreKey.value { return key }
        throw StatusError(.conflict, "this host has no recovery key: choose Restore a backup, and enter it")
    }

    public func startBackup() throws {
        try requireOwnHub()
        backup.change { $0 = .running }
    }

    /// Backs up an appliance of several machines, whose shared store no rollback restores. A failure does not stop
    /// the upgrade, which may be the remedy for it.
    public func backUp(beforeUpgradeTo digest: String) async throws {
        guard status.role == .voter, status.hubs.count > 1 else { return }
        do {
            var options = ListOptions()
            options.limit = 2
            // A restore empties the hub's own cluster, so it helps only if there are others.
            guard try await hub.administrator().list(EdgeCluster.groupKind, options).items.count > 1 else { return }
            await backupLock.enter()
            defer { backupLock.leave() }
            try await archive.create(beforeUpgradeTo: digest)
        } catch {
            try Task.checkCancellation()
            backup.change { $0 = .failed("\(error)") }
            logger.warning("cannot back up the hub before its upgrade", metadata: ["error": "\(error)"])
        }
    }

    /// Creates each backup that is requested, until it is cancelled.
    private func runBackups() async throws {
        while true { try await perform(backup, createBackup) }
    }

    public func uploadBackup(_ chunk: UploadChunk) async throws -> Int64 {
        try await requirePrograms()
        await inboxLock.enter()
        defer { inboxLock.leave() }
        try requireNoRestore()
        guard status.role == nil else { throw PlacementController.alreadyLinked }
        let key = try requireRestoreKey()
        var decryptor = AgeDecryptor(.identity(key.identity))
        // A wrong key shows at once, and not after gigabytes.
        if chunk.offset == 0, (try? decryptor.update(chunk.bytes)) == nil {
            throw StatusError(.invalid, "\(key) does not open this file: enter another key, or choose another backup")
        }
        let stored = try await inbox.append(chunk, isBackup: true)
        if stored == chunk.size { restore.change { $0 = .running } }
        return stored
    }

    private func requireNoRestore() throws {
        guard restore.value == .running else { return }
        throw StatusError(.conflict, "this host is restoring a backup: wait until it has finished")
    }

    // MARK: Access

    public func makeConsoleCode() async throws -> OneTimeCode {
        try requireOwnHub()
        let output = try await hub.corbel(["hub", "setup-code", "--data-dir=\(hub.layout.hub)", "--output=json"])
        let json = try JSONValue(parsing: output)
        guard let text = json["code"]?.stringValue, let expires = Timestamp(rfc3339: json["expires"]?.stringValue ?? "")
        else { throw StatusError(.internalError, "`corbel hub setup-code` has printed no code") }
        return OneTimeCode(text: text, expires: expires)
    }

    public func hubKubeconfig(for user: String) async throws -> String {
        try requireOwnHub()
        // The virtual IP is down when the cluster needs a restore, and during one.
        let server = LocalHubLayout.url(ofHubAt: address)
        return try await hub.kubeconfig(for: user, server: server).prettyText + "\n"
    }

    public func clusterKubeconfig(for user: String) async throws -> String {
        guard let name = try await cluster()?.name else {
            throw StatusError(.notFound, "this host is in no cluster: create one")
        }
        return try await hub.kubeconfig(ofCluster: name, for: user)
    }

    private func isReady(_ state: PlacementController.State) -> Bool {
        state.current == address && state.trial != .closed
    }

    private func list<Kind: TypedResource>(_ kind: Kind.Type) async throws -> [Kind] {
        try requireOwnHub()
        return try await hub.administrator().list(kind, namespace: HubPlacement.project)
    }

    private func requireOwnHub() throws {
        let state = follower.state.value
        guard !isReady(state) else { return }
        let next = state.placement == nil ? "start one, or link this host" : state.wait ?? "it is starting"
        let advice = state.current.map { $0 == address ? next : "use the local UI of \($0)" } ?? next
        throw StatusError(.serviceUnavailable, "no hub is ready on this host: \(advice)")
    }

    private func requirePrograms() async throws {
        guard try await effects.files.exists(LocalHubLayout.program) else {
            throw StatusError(.invalid, Self.missingHub)
        }
    }
}

// MARK: In the agent

extension LocalManagement {
    /// Runs until it is cancelled. The hub outlives it.
    public func run(in runtime: ComponentRuntime) async throws {
        try? await archive.cleanUp()
        try await runtime.run([
            PlacementComponent(follower: follower, interval: Self.interval), Service("hub balancer", balance),
            Service("bundle import", importBundles), Service("hub backup", runBackups),
            Service("hub restore") { try await self.perform(self.restore, self.restoreBackup) },
        ])
    }

    /// Returns why a system that is on trial must not be committed; otherwise, the hubs would fail one by one.
    public func failureOfSystem() async -> String? {
        if (try? await effects.files.exists(LocalHubLayout.program)) == false { return Self.missingHub }
        let state = follower.state.value
        if let placement = state.placement, placement.role == .voter, placement.hubs.count <= 1, state.trial != .over,
            state.current == nil
        {
            return "the hub on this host is unavailable: \(state.wait ?? "it is starting")"
        }
        guard state.placement?.runsHub == true, let current = state.current, current != address else { return nil }
        return "the hub on \(current) is available, but not the one on this host"
    }

    private func balance() async throws {
        try await effects.balancer.forward(
            from: SocketEndpoint(host: "127.0.0.1", port: AgentConfiguration.localHubPort),
            to: { [follower] in follower.backends }, onListening: { _ in })
    }

    /// Waits until a user starts a job, and records its result.
    private func perform(_ job: Observed<LocalHubStatus.Job?>, _ body: () async throws -> Void) async throws {
        await job.wait { $0 == .running }
        try Task.checkCancellation()
        var result = LocalHubStatus.Job.done
        do { try await body() } catch { result = .failed("\(error)") }
        defer { job.change { $0 = result } }
        try await archive.cleanUp()
    }

    private func createBackup() async throws {
        await backupLock.enter()
        defer { backupLock.leave() }
        try await archive.create(role: status.role)
    }

    private func restoreBackup() async throws {
        try await follower.startHub { try await archive.restore(with: try requireRestoreKey()) }
        restoreKey.change { $0 = nil }
    }

    private func importBundles() async throws {
        while true {
            await follower.state.wait(until: isReady)
            try Task.checkCancellation()
            if try await effects.files.exists(inbox.bundle) {
                bundleImport.change { $0 = .running }
                let outcome = try await importBundle()
                bundleImport.change { $0 = outcome }
            } else {
                try await effects.time.sleep(for: Self.interval)
            }
            await bundleImport.wait { $0 == .running }
        }
    }

    /// Repeats a failed attempt, since the hub may have been restarting. So does the next start of the agent.
    private func importBundle() async throws -> LocalHubStatus.Job {
        var failure = ""
        for attempt in 0..<Self.importAttempts {
            if attempt > 0 { try await effects.time.sleep(for: .seconds(15)) }
            do {
                let key = try await inbox.signer(of: inbox.bundle)
                try await hub.corbel(
                    ["bundle", "push", inbox.bundle, "--public-key=\(key)"], timeout: .seconds(14_400))
                try await effects.files.remove(inbox.bundle)
                return .done
            } catch {
                try Task.checkCancellation()
                failure = "\(error)"
            }
        }
        logger.warning("cannot import a bundle", metadata: ["error": "\(failure)"])
        return .failed(failure)
    }
}

/// Runs the passes of the ``PlacementController``.
private struct PlacementComponent: Component {
    let name = "local hub"
    let deadline = PassDeadline.longWork
    let follower: PlacementController
    let interval: Duration?

    func reconcile() async throws { try await follower.advance() }
}
