import APIMachinery
import ClusterControllers
public import ContentStore
public import CorbelAPI
import OCI
public import PKI
import Planning
import Reports
public import ResourceClient
import Revisions
public import Snapshots

/// Plans and performs a ``SnapshotImport`` as a client of the hub. Blockers are thrown as `UserFacingError`s.
public struct SnapshotImporter: Sendable {
    private static let manager = "corbel-restore"

    private let key: ObjectKey
    private let client: any ResourceClient
    private let registry: any ContentStore
    private let format: SnapshotArchive

    /// - Parameter key: The key of the EdgeCluster.
    public init(of key: ObjectKey, client: any ResourceClient, registry: any ContentStore, format: SnapshotArchive) {
        self.key = key
        self.client = client
        self.registry = registry
        self.format = format
    }

    private var repository: Repository { .content(of: key.namespace) }

    /// Chooses the newest of the archives, or the one that the options name. Changes nothing.
    public func plan(
        _ options: RestoreOptions, from archives: [ArchiveCopy], identity: AgeIdentity
    ) async throws -> SnapshotImport {
        var (found, skipped): ([(EtcdSnapshot, ArchiveCopy)], [String]) = ([], [])
        for archive in archives {
            do {
                found.append((try await metadata(of: archive, identity), archive))
            } catch let error as StatusError where [.invalid, .notFound].contains(error.reason) {
                skipped.append("\(archive.location): \(error.message)")
            }
        }
        let names = options.snapshot.map { [$0, ObjectName.snapshot($0, of: key.name)] }
        let named = found.filter { names?.contains($0.0.name) ?? true }
        guard let (metadata, archive) = named.max(by: { $0.0.time < $1.0.time }) else {
            let others = found.map(\.0.name).joined(separator: ", ")
            throw UserFacingError(
                "found no such snapshot of \(key.name) in the project \(key.namespace)", problems: skipped,
                hint: found.isEmpty ? "check --from, --key and --namespace" : "the key opens \(others)")
        }
        var plan = try SnapshotImport(
            metadata, try await format.cluster(in: archive.read(0), with: .identity(identity)), from: archive,
            identity: identity, existing: try await client.find(key).map { EdgeCluster($0) })
        if names == nil { plan.warnings = skipped.map { "An archive that may be newer is left out. \($0)." } }
        if plan.createsCluster {
            try plan.place(options, among: try await client.list(EdgeHost.self, namespace: key.namespace))
        }
        let blockers = try await blockers(of: plan)
        guard blockers.isEmpty else {
            throw UserFacingError("\(key.name) cannot be restored from \(metadata.name)", problems: blockers, hint: "")
        }
        if plan.createsCluster { try await dryRun(plan) }
        return plan
    }

    private func metadata(of archive: ArchiveCopy, _ identity: AgeIdentity) async throws -> EtcdSnapshot {
        let found = try await format.metadata(in: archive.read(0), with: .identity(identity))
        // Both names are part of the keys in etcd.
        guard found.namespace == key.namespace, found.clusterName == key.name, found.nameProblem == nil else {
            throw StatusError(.invalid, "it is of the cluster \(found.clusterName) in the project \(found.namespace)")
        }
        return found
    }

    private func blockers(of plan: SnapshotImport) async throws -> [String] {
        var found: [String] = []
        if plan.cluster.isDeleting { found.append("the cluster is being deleted: wait until it is gone") }
        let present = try await client.find(plan.snapshot.key).map { EtcdSnapshot($0) }
        if let digest = present?.digest, digest != plan.snapshot.digest {
            found.append("the hub has another snapshot with this name: download that, and delete it")
        }
        guard plan.definesCluster else { return found }
        let profiles = try await client.list(ClusterProfile.self, namespace: key.namespace)
        for wanted in plan.cluster.profiles where wanted.profile(among: profiles) == nil {
            found.append("the hub lacks the profile \(wanted.name) \(wanted.version): push its bundle, or apply it")
        }
        let secrets = Set(plan.cluster.referencedSecretNames).subtracting(plan.sharedSecrets.map(\.name))
        for name in secrets.sorted() where try await !client.exists(Secret.key(namespace: key.namespace, name: name)) {
            found.append("neither the archive nor the hub has the Secret \(name): create it")
        }
        let saved = Set(plan.layers.map { Digest(of: $0) })
        for digest in plan.revision.layerContents.compactMap({ Digest($0.digest) }) where !saved.contains(digest) {
            guard try await registry.size(ofBlob: digest, in: repository) == nil else { continue }
            found.append("neither the archive nor the hub has the layer \(digest): choose another snapshot")
        }
        return found
    }

    /// Has the hub check the cluster, and that the user may create revisions.
    private func dryRun(_ plan: SnapshotImport) async throws {
        var options = WriteOptions(fieldManager: Self.manager)
        options.isDryRun = true
        for object in [Unstructured(plan.cluster), Unstructured(plan.revision)]
        where try await !client.exists(object.key) {
            _ = try await client.create(object, options)
        }
    }

    /// Writes what the hub lacks. After an interruption, planning and running again continues the import.
    public func run(_ plan: SnapshotImport) async throws {
        if plan.definesCluster { try await defineCluster(plan) }
        let present = try await client.find(plan.snapshot.key).map { EtcdSnapshot($0) }
        // The hub's own record is as good, unless the archive comes from elsewhere.
        guard plan.archive.location != present?.name else { return }
        try await registry.writeBlob(plan.archive.blob, in: repository, read: plan.archive.read)
        if present == nil { _ = try await client.create(plan.snapshot, by: Self.manager) }
        var stored = EtcdSnapshot(try await client.get(plan.snapshot.key))
        stored.status = plan.snapshot.status
        _ = try await client.updateStatus(stored, by: Self.manager)
    }

    private func defineCluster(_ plan: SnapshotImport) async throws {
        // Before the cluster, for which the hub would generate another key.
        for secret in plan.sharedSecrets where try await !client.exists(secret.key) {
            _ = try await client.apply(Unstructured(secret), by: ObjectApplier.fieldManager)
        }
        for layer in plan.layers { try await registry.writeBlob(layer, as: .layerContent, in: repository) }
        let cluster = plan.createsCluster ? try await create(plan.cluster) : plan.cluster
        for var object in plan.ownedSecrets.map({ Unstructured($0) }) + [Unstructured(plan.revision)] {
            object.setController(cluster)
            // The garbage collector may not have come to what the deleted cluster has owned.
            do {
                var present = try await client.get(object.key)
                present.ownerReferences = object.ownerReferences
                for (entry, value) in Secret(object).encodedData { present.json["data", entry] = .string(value) }
                _ = try await client.update(present, subresource: nil, WriteOptions(fieldManager: Self.manager))
            } catch let error as StatusError where error.reason == .notFound {
                _ = try await client.create(object, WriteOptions(fieldManager: Self.manager))
            }
        }
    }

    /// Gives the spec to the manager of `corbel apply`, so that the user's manifests do not conflict with it. The
    /// annotation gets a second manager, so that they do not remove it.
    private func create(_ cluster: EdgeCluster) async throws -> EdgeCluster {
        _ = try await client.apply(Unstructured(cluster), by: ObjectApplier.fieldManager)
        var hold = EdgeCluster(namespace: cluster.namespace, name: cluster.name)
        hold.annotations = cluster.annotations
        return EdgeCluster(try await client.apply(Unstructured(hold), by: Self.manager))
    }
}
