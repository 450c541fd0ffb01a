import ClusterControllers
public import Components
import CorbelAPI
import Effects
import HubConnection
import Logging
import ResourceClient
import Snapshots

/// Copies this host's archives to the hub or to a bucket, and deletes snapshots with their copies. Copying runs apart
/// from taking, so that a slow link delays no snapshot, and needs nothing of the site's Kubernetes.
public struct SnapshotCopier: Component {
    public let name = "snapshot copies"
    public let deadline = PassDeadline.transfer
    /// Marks the host's record of a snapshot that the hub knows as stored.
    fileprivate static let reported = "corbel.dev/reported"

    let archives: HostSnapshots
    let hub: HubLink
    let logger: Logger

    public var interval: Duration?

    public mutating func reconcile() async throws {
        interval = try await copyAll() ? SnapshotController.interval : SnapshotPlan.retryDelay
    }

    /// Returns whether every archive is stored and reported.
    func copyAll() async throws -> Bool {
        guard let destination = try await archives.destination() else { return true }
        var isDone = true
        for var snapshot in try await archives.list()
        where snapshot.clusterName == destination.clusterName && snapshot.annotation(Self.reported) == nil {
            let previous = snapshot.failure
            do {
                try await copy(&snapshot, to: destination)
                snapshot.annotations[Self.reported] = ""
            } catch {
                try Task.checkCancellation()
                isDone = false
                // A snapshot in a bucket is safe, even if the hub has not heard of it yet.
                if snapshot.phase != .stored {
                    snapshot.failure = String("cannot copy the archive: \(error)".prefix(500))
                }
                if snapshot.failure != previous, snapshot.failure != nil {
                    logger.warning(
                        "cannot copy a snapshot", metadata: ["snapshot": "\(snapshot.name)", "error": "\(error)"])
                    // If the hub is unreachable, the site's object still shows the failure.
                    _ = try? await hub.snapshots().report(snapshot)
                }
            }
            try await archives.update(snapshot)
        }
        return isDone
    }

    private func copy(_ snapshot: inout EtcdSnapshot, to destination: SnapshotDestination) async throws {
        snapshot.failure = nil
        if snapshot.phase != .stored || snapshot.bucket != destination.bucket {
            snapshot.phase = .taken
            snapshot.bucket = nil
            let path = archives.archivePath(of: snapshot.name)
            if let bucket = try await open(destination) {
                try await bucket.write(snapshot, from: path, files: archives.files)
            } else {
                try await hub.snapshots().upload(snapshot, from: path, files: archives.files)
            }
            snapshot.phase = .stored
            snapshot.bucket = destination.bucket
        }
        if snapshot.bucket != nil { try await hub.snapshots().report(snapshot) }
    }

    /// Returns the client of a destination's bucket; `nil` if it is the hub.
    private func open(_ destination: SnapshotDestination) async throws -> BucketSnapshots? {
        guard let bucket = destination.bucket else { return nil }
        guard let secret = destination.secret else {
            throw StatusError(.notFound, "the project has no Secret \(bucket.credentialsFrom?.name ?? "")")
        }
        return try await hub.snapshots(in: bucket, secret: secret)
    }

    /// Deletes snapshots from the bucket and the site, and confirms those that the hub has asked for.
    func delete(_ names: [String], of cluster: EdgeCluster, at site: any ResourceClient) async throws {
        guard !names.isEmpty, let destination = try await archives.destination() else { return }
        for name in names {
            try await open(destination)?.remove(name, of: cluster.namespace)
            let key = EtcdSnapshot.key(namespace: cluster.namespace, name: name)
            if try await site.exists(key) { try await site.delete(key) }
        }
        for name in cluster.snapshotRequests.deleted { try await hub.snapshots().confirmDeletion(of: name) }
    }
}

extension EtcdSnapshot {
    /// Whether this record of a host is from before the cluster was restored or created again, and has yet to reach the
    /// hub. The present site has no object for it.
    func awaitsCopy(fromBefore cluster: EdgeCluster) -> Bool {
        namespace == cluster.namespace && self.clusterName == cluster.name && self.siteID != cluster.uid
            && annotation(SnapshotCopier.reported) == nil && !cluster.snapshotRequests.deleted.contains(name)
    }
}
