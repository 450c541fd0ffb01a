import APIServer
import ControlLoop
import CorbelAPI
import HubSync
import ResourceStore

/// The objects that a restore changes. It writes to the store itself: an API server could refuse an object that is at
/// a limit, or that an earlier release has accepted, and no object may fail a restore or stay unmarked.
struct RestoredObjects {
    private static let kinds: Set = [
        EdgeCluster.groupKind, ClusterUpdate.groupKind, HostMachine.groupKind, EdgeHost.groupKind,
        EtcdSnapshot.groupKind, FleetRollout.groupKind,
    ]

    private let store: any ResourceStore
    private var entries: [ObjectKey: (key: StoreKey, revision: StoreRevision, object: Unstructured)] = [:]
    /// The blobs that packs, revisions and snapshots consist of, as paths in the registry.
    private(set) var neededBlobs: Set<String> = []

    /// Reads every object of the store, and reports those that cannot be decrypted or parsed.
    init(in store: any ResourceStore, onDamage: (StoreKey) -> Void) async throws {
        self.store = store
        var last: StoreKey?
        repeat {
            let page = try await store.list("/default/", at: nil, limit: 500, after: last).entries
            for entry in page {
                guard let json = try? JSONValue(parsing: entry.value) else {
                    onDamage(entry.key)
                    continue
                }
                let object = Unstructured(json: json)
                neededBlobs.formUnion(Self.digests(of: object).map { "blobs/\(object.namespace)/\($0.suffix(64))" })
                if Self.kinds.contains(object.groupKind) { entries[object.key] = (entry.key, entry.revision, object) }
            }
            last = page.last?.key
        } while last != nil
    }

    private static func digests(of object: Unstructured) -> [String] {
        switch object.groupKind {
        case Pack.groupKind: return Pack(object).blobs.map { $0.digest }
        case ClusterRevision.groupKind: return ClusterRevision(object).layers.compactMap { $0.content?.digest }
        case EtcdSnapshot.groupKind:
            let saved = EtcdSnapshot(object)
            guard saved.isRestorable, saved.bucket == nil, let digest = saved.digest else { return [] }
            return [digest]
        default: return []
        }
    }

    private var snapshot: Snapshot {
        var snapshot = Snapshot()
        for entry in entries.values { snapshot.insert(entry.object) }
        return snapshot
    }

    /// Applies what `RestoredStore` decides, and returns the number of clusters.
    mutating func mark(backedUpAt time: Timestamp, now: Timestamp) async throws -> Int {
        for mutation in RestoredStore.mutations(in: snapshot, backedUpAt: time) { try await apply(mutation) }
        let marked = snapshot
        for mutation in RestoredStore.statuses(in: marked, now: now) { try await apply(mutation) }
        return marked.list(EdgeCluster.self).count
    }

    mutating func revoke(_ key: ObjectKey) async throws {
        guard var host = entries[key].map({ EdgeHost($0.object) }) else {
            throw StatusError(
                .notFound,
                "the backup contains no EdgeHost \(key.namespace)/\(key.name) to revoke: correct the name, or omit "
                    + "it if the host registered after the backup, since it will require approval")
        }
        host.isRevoked = true
        try await write(Unstructured(host))
    }

    /// Removes the cluster of a host, with its hosts and snapshots; the garbage collector removes what it owns. New
    /// ones may take their names before any controller runs, since those wait until the lost hub's lease has expired.
    mutating func discardCluster(of host: String) async throws -> EdgeCluster? {
        let (all, project) = (snapshot, HubPlacement.project)
        let clusters = all.list(EdgeCluster.self, namespace: project)
        let own =
            clusters.first { $0.members.contains(host) }
            ?? clusters.first { $0.pools.contains { $0.hosts.contains(host) } }
        guard let own else { return nil }
        try await remove(own.key)
        for saved in all.list(EtcdSnapshot.self, namespace: project) where saved.clusterName == own.name {
            try await remove(saved.key)
        }
        for var member in all.list(EdgeHost.self, namespace: project) where member.consumerCluster == own.name {
            member.consumerCluster = nil
            if member.isRevoked { try await write(Unstructured(member)) } else { try await remove(member.key) }
        }
        return own
    }

    private mutating func apply(_ mutation: Mutation) async throws {
        switch mutation {
        case .update(let object), .updateStatus(let object): try await write(object)
        case .delete(let key, _, _), .remove(let key): try await remove(key)
        case .event: break
        case .create, .orphan, .evict, .applyManifest: preconditionFailure("a restore only changes and deletes objects")
        }
    }

    private mutating func write(_ changed: Unstructured) async throws {
        guard let entry = entries[changed.key] else { return }
        var object = changed
        if object.json["spec"] != entry.object.json["spec"] { object.generation += 1 }
        let outcome = try await store.put(entry.key, object.storedBytes, expecting: .revision(entry.revision))
        guard case .committed(let revision) = outcome else { preconditionFailure("nothing else has the store open") }
        entries[object.key] = (entry.key, revision, object)
    }

    private mutating func remove(_ key: ObjectKey) async throws {
        guard let entry = entries.removeValue(forKey: key) else { return }
        _ = try await store.delete(entry.key, expecting: entry.revision)
    }
}
