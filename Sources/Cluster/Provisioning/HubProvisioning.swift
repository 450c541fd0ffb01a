import ClusterControllers
import ControlLoop
import ControllerRuntime
public import CorbelAPI
public import Effects
public import Logging
public import ResourceClient

/// Creates the first machine of each cluster, and deletes the machines of deleted clusters, on the leading hub.
public actor HubProvisioning {
    /// The most passes at the same time. A project with a slow provider does not hold up the others.
    private static let limits = (total: 64, project: 8)

    private struct Entry {
        var provisioner: Provisioner
        /// The parts of the cluster whose change calls for a pass.
        var state: [JSONValue?] = []
        var due = Duration.zero
    }

    private let client: any ResourceClient
    private let access: ProviderAccess
    private let random: any RandomSource
    private let logger: Logger
    private let describe: @Sendable () async throws -> HubAssignment
    private var clusters: [ObjectKey: Entry] = [:]
    private var busy: Set<ObjectKey> = []

    /// - Parameter describe: Returns what a machine needs to reach and trust this hub.
    public init(
        client: any ResourceClient, access: ProviderAccess, random: any RandomSource, logger: Logger,
        describe: @escaping @Sendable () async throws -> HubAssignment
    ) {
        self.client = client
        self.access = access
        self.random = random
        self.logger = logger
        self.describe = describe
    }

    /// Runs until it is cancelled.
    public nonisolated func run() async throws {
        try await runTogether([{ try await self.follow() }, { try await self.startPasses() }])
    }

    private nonisolated func follow() async throws {
        // A pass finds out that its cluster is gone.
        try await Reflector(client: client, time: access.time, logger: logger).streamAndWatch(
            EdgeCluster.groupKind, item: { await self.observe(EdgeCluster($0)) }, listed: { _, _ in },
            change: { object, _ in await self.observe(EdgeCluster(object)) })
    }

    private nonisolated func startPasses() async throws {
        try await withThrowingDiscardingTaskGroup { group in
            while !Task.isCancelled {
                for key in await self.claimDue() { group.addTask { await self.pass(key) } }
                try await self.access.time.sleep(for: .seconds(1))
            }
        }
    }

    private func observe(_ cluster: EdgeCluster) {
        guard cluster.infrastructure != nil else { return }
        let flags: [Bool] = [cluster.isDeleting, cluster.isAtSite, cluster.isRestored, cluster.isMoving]
        let state: [JSONValue?] = [.string(cluster.uid), .array(flags.map { JSONValue.bool($0) })]
        guard clusters[cluster.key]?.state != state else { return }
        let provisioner = Provisioner(at: .hub, client: client, access: access, logger: logger)
        clusters[cluster.key] = Entry(provisioner: provisioner, state: state)
    }

    private func claimDue() -> [ObjectKey] {
        let uptime = access.time.uptime
        let due = clusters.filter { $0.value.due <= uptime }.sorted { $0.value.due < $1.value.due }
        var claimed: [ObjectKey] = []
        for (key, _) in due where busy.count < Self.limits.total {
            let ofProject = busy.count { $0.namespace == key.namespace }
            if ofProject < Self.limits.project, busy.insert(key).inserted { claimed.append(key) }
        }
        return claimed
    }

    private func pass(_ key: ObjectKey) async {
        defer { busy.remove(key) }
        guard let entry = clusters[key] else { return }
        var provisioner = entry.provisioner
        var delay: Duration?
        var cluster: EdgeCluster?
        do {
            cluster = try await client.find(EdgeCluster.self, namespace: key.namespace, name: key.name)
            if let cluster, cluster.infrastructure != nil {
                let secret = try await ensureSecret(of: cluster)
                delay = try await provisioner.pass(cluster, secret)
            }
        } catch {
            delay = .seconds(10)
            let object = cluster ?? EdgeCluster(namespace: key.namespace, name: key.name)
            await ObjectErrors(of: "corbel-provisioner", client: client, time: access.time, logger: logger)
                .report(error, about: object, failedTo: "manage the machines")
        }
        guard clusters[key]?.state == entry.state else { return }
        let uptime = access.time.uptime
        clusters[key] = delay.map { Entry(provisioner: provisioner, state: entry.state, due: uptime + $0) }
    }

    /// Returns the Secret's content once it is stored. A deletion needs only the owner, which is always the same.
    private func ensureSecret(of cluster: EdgeCluster) async throws -> ProvisioningSecret {
        let name = ObjectName.provisioning(cluster.name)
        let stored = try await client.find(Secret.self, namespace: cluster.namespace, name: name)
        let hub = try await describe()
        let secret = ProvisioningSecret(of: cluster, hub: hub, stored: stored, newKey: random.bytes(32).hexadecimal)
        guard !cluster.isDeleting, !cluster.isMoving else { return secret }
        var decision = Decision()
        secret.ensure(for: cluster, stored: stored, &decision)
        let writer = MutationWriter(client: client, manager: "corbel-provisioner")
        for mutation in decision.mutations { try await writer.write(mutation) }
        return secret
    }
}
