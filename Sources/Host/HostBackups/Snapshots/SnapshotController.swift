import ClusterControllers
public import Components
public import CorbelAPI
import Datastores
import Distributions
import Effects
public import HostStorage
public import Logging
import PKI
import ResourceClient
import Revisions
public import SiteServices
import Snapshots

/// Takes the EtcdSnapshots of a site as `SnapshotPlan` decides, and deletes old ones. It needs the site's API server,
/// but not the hub. ``SnapshotCopier`` takes the archives off the host.
public struct SnapshotController: Component {
    public let name = "snapshots"
    public let deadline = PassDeadline.longWork
    static let interval = Duration.seconds(5)
    private static let manager = "corbel-agent"

    let configuration: AgentConfiguration
    let effects: HostEffects
    let record: StateStore
    let access: SiteAccess
    let link: MachineLink
    let layerContent: @Sendable (BlobReference) async throws -> [UInt8]
    let logger: Logger
    /// The uptime before which a deletion that has failed is not repeated; `nil` before the first pass.
    var nextDeletion: Duration?

    public init(
        configuration: AgentConfiguration, effects: HostEffects, record: StateStore, access: SiteAccess,
        link: MachineLink, layerContent: @escaping @Sendable (BlobReference) async throws -> [UInt8], logger: Logger
    ) {
        self.configuration = configuration
        self.effects = effects
        self.record = record
        self.access = access
        self.link = link
        self.layerContent = layerContent
        self.logger = logger
    }

    private var archives: HostSnapshots { HostSnapshots(record) }
    /// The directory of the datastore's snapshot until it is encrypted.
    private var scratch: String { record.path(of: .snapshotScratch) }
    private var database: String { scratch + "/" + SnapshotArchive.database }

    public var copier: SnapshotCopier {
        SnapshotCopier(archives: archives, hub: access.hub, logger: logger)
    }

    public var interval: Duration? { Self.interval }

    public mutating func reconcile() async throws {
        // The plaintext of a snapshot that a crash has interrupted.
        if nextDeletion == nil { try await effects.files.remove(scratch) }
        var next = nextDeletion ?? .zero
        defer { nextDeletion = next }
        guard let site = try await access.administrator() else { return try await archives.removeSecrets() }
        try await reconcile(site, &next)
    }

    /// - Parameter nextDeletion: The uptime before which a deletion that has failed is not repeated.
    private func reconcile(_ site: any ResourceClient, _ nextDeletion: inout Duration) async throws {
        guard let machine = await link.machine, machine.hasBootstrapped,
            let cluster = try await site.find(
                EdgeCluster.self, namespace: machine.namespace, name: machine.clusterName),
            cluster.isAtSite
        else { return }
        try await archives.save(destination(of: cluster, at: site))
        let snapshots = try await site.list(EtcdSnapshot.self, namespace: cluster.namespace)
        let plan = SnapshotPlan(
            cluster: cluster, snapshots: snapshots, machine: machine,
            archives: try await publish(over: snapshots, of: cluster, at: site), now: effects.time.now)
        do {
            for snapshot in plan.creations { _ = try await site.create(snapshot, by: Self.manager) }
            if let next = plan.next { try await take(next, of: cluster, on: machine, at: site) }
        } catch let error as StatusError where [.alreadyExists, .conflict].contains(error.reason) {
            logger.debug("another host was first to create or claim a snapshot")
        }
        guard effects.time.uptime >= nextDeletion else { return }
        do {
            try await copier.delete(plan.deletions, of: cluster, at: site)
        } catch let error as StatusError {
            logger.info("cannot delete a snapshot yet", metadata: ["error": "\(error.message)"])
            nextDeletion = effects.time.uptime + SnapshotPlan.retryDelay
        }
    }

    private func destination(of cluster: EdgeCluster, at site: any ResourceClient) async throws -> SnapshotDestination {
        var destination = SnapshotDestination(clusterName: cluster.name, bucket: cluster.currentBackup.bucket)
        if let name = destination.bucket?.credentialsFrom?.name {
            destination.secret = try await site.find(Secret.self, namespace: cluster.namespace, name: name)
        }
        return destination
    }

    /// Writes the state of this host's archives to their objects, and removes those that have none any more.
    ///
    /// - Returns: The names of the remaining archives.
    private func publish(
        over snapshots: [EtcdSnapshot], of cluster: EdgeCluster, at site: any ResourceClient
    ) async throws -> [String] {
        var names: [String] = []
        let present = try await archives.list()
        for own in present {
            // The move to the reserved namespace has changed the UIDs.
            let same = snapshots.filter { $0.uid == own.uid || $0.name == own.name && $0.digest == own.digest }
            guard var stored = same.first(where: { $0.takenBy == own.takenBy }) else {
                if own.awaitsCopy(fromBefore: cluster) { names.append(own.name) }
                continue
            }
            names.append(own.name)
            guard stored.status != own.status else { continue }
            stored.status = own.status
            _ = try await site.updateStatus(stored, by: Self.manager)
        }
        if names.count < present.count { try await archives.keep(only: names) }
        return names
    }

    /// Claims a snapshot and makes its archive. The next pass publishes the result.
    private func take(
        _ pending: EtcdSnapshot, of cluster: EdgeCluster, on machine: HostMachine, at site: any ResourceClient
    ) async throws {
        var snapshot = pending
        snapshot.takenBy = machine.hostName
        snapshot.startedAt = effects.time.now
        snapshot.failure = nil
        snapshot = try await site.updateStatus(snapshot, by: Self.manager)
        do {
            try await makeArchive(snapshot, of: cluster, on: machine, at: site)
            logger.notice("took a snapshot", metadata: ["snapshot": "\(snapshot.name)"])
        } catch {
            try Task.checkCancellation()
            logger.warning("cannot take a snapshot", metadata: ["snapshot": "\(snapshot.name)", "error": "\(error)"])
            snapshot.failure = String("\(error)".prefix(500))
            _ = try await site.updateStatus(snapshot, by: Self.manager)
            // The next attempt reports again, and an unreachable hub must not delay it.
            try? await runTogether([
                { [snapshot] in try await access.hub.snapshots().report(snapshot) },
                { try await effects.time.sleep(for: .seconds(10)) },
            ])
        }
        try await effects.files.remove(scratch)
    }

    private func makeArchive(
        _ claimed: EtcdSnapshot, of cluster: EdgeCluster, on machine: HostMachine, at site: any ResourceClient
    ) async throws {
        if let problem = claimed.nameProblem { throw StatusError(.invalid, problem.description) }
        guard let recipient = cluster.snapshotRecipient.flatMap({ AgeRecipient($0) }) else {
            throw StatusError(
                .invalid, "the site has no key yet: the hub sends one unless spec.backup.recipient is set")
        }
        var snapshot = claimed
        let saved = claimed.trigger == .update ? try await record.snapshot(named: claimed.name) : nil
        if saved == nil {
            snapshot.completedAt = effects.time.now
            snapshot.etcdRevision = try await saveDatastore().revision
            snapshot.recordVersions(of: cluster, on: machine)
        }
        let source = try await effects.files.installedDistribution().joinMaterial
        var credentials: [String: [UInt8]] = [:]
        for file in source.controlPlaneFiles {
            let path = "\(source.directory)/\(file.path)"
            if file.isOptional, try await !effects.files.exists(path) { continue }
            credentials[file.path] = try await effects.files.read(path, limit: 1 << 20)
        }
        snapshot.siteID = cluster.uid
        var described = SavedCluster(objects: [Unstructured(cluster)])
        do {
            try await complete(&described, of: cluster, revision: snapshot.clusterRevision ?? "", at: site)
        } catch {
            // The snapshot still restores at a hub that has the cluster.
            try Task.checkCancellation()
            snapshot.omission = String("the archive lacks a part of its revision: \(error)".prefix(500))
        }
        _ = try await archives.add(
            snapshot, of: described, database: saved ?? database, credentials: credentials, for: recipient)
    }

    /// Adds a cluster's Secrets, a revision and its layers, all of which the site has without the hub.
    private func complete(
        _ saved: inout SavedCluster, of cluster: EdgeCluster, revision name: String, at site: any ResourceClient
    ) async throws {
        let names = cluster.copiedSecretNames.filter { $0 != cluster.provisioningSecretName }.sorted()
        let secrets = try await site.find(Secret.self, namespace: cluster.namespace, names: names)
        saved.objects += secrets.map { Unstructured($0) }
        let revision = try await site.get(ClusterRevision.key(namespace: cluster.namespace, name: name))
        saved.objects.append(revision)
        for blob in ClusterRevision(revision).layerContents {
            let layer: [UInt8] = try await firstResult(of: [
                { try await layerContent(blob) },
                {
                    try await effects.time.sleep(for: .seconds(120))
                    throw StatusError(.timeout, "neither the site nor the hub has sent \(blob.digest)")
                },
            ])
            saved.layers.append(layer)
        }
    }

    /// Saves and verifies a snapshot of the datastore in `scratch`.
    private func saveDatastore() async throws -> SnapshotResult {
        let datastore = try await effects.datastore(at: configuration.address)
        try await effects.files.makeDirectory(scratch, mode: 0o700)
        try await record.requireRoom(forSnapshotOf: try await datastore.databaseSize())
        return try await datastore.saveSnapshot(to: database)
    }
}
