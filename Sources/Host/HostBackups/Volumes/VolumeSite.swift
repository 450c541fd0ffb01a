import APIMachinery
import CorbelAPI
import Effects
import HostStorage
import HubConnection
import ResourceClient
import SiteServices
import VolumeBackups

/// What backups and restores of volumes read and write at a site.
struct VolumeSite: Sendable {
    static let manager = "corbel-volume-backups"

    /// The namespace of the EdgeCluster at the hub.
    let project: String
    let access: SiteAccess
    /// A client that shows all namespaces as they are.
    let client: any ResourceClient

    var time: any TimeSource { access.effects.time }

    /// Returns the cluster once the site owns it.
    func cluster() async throws -> EdgeCluster? {
        try await access.inProject(client).list(EdgeCluster.self, namespace: project).first { $0.isAtSite }
    }

    func restores() async throws -> [VolumeRestore] {
        try await client.list(VolumeRestore.self, namespace: VolumeBackup.namespace)
    }

    func schedule(of cluster: EdgeCluster) async throws -> BackupSchedule {
        BackupSchedule(
            policy: cluster.currentBackup.volumes, claims: try await list(VolumeKind.claim),
            backups: try await client.list(VolumeBackup.self, namespace: VolumeBackup.namespace),
            restores: try await restores(), now: time.now)
    }

    /// Returns no objects for a kind that the site does not have.
    ///
    /// - Parameter namespace: Empty for all.
    func list(_ kind: GroupKind, in namespace: String = "", selector: String = "") async throws -> [Unstructured] {
        do {
            return try await client.objects(ObjectKey(kind, namespace: namespace, name: ""), labelSelector: selector)
        } catch let error as StatusError where error.reason == .notFound {
            return []
        }
    }

    /// Returns a claim with its volume; `nil` if either does not exist.
    func bound(_ key: ObjectKey) async throws -> BoundClaim? {
        guard let claim = try await client.find(key), let name = claim.spec["volumeName"]?.stringValue,
            let volume = try await client.find(ObjectKey(VolumeKind.volume, namespace: "", name: name)),
            // Anybody can name another's volume in a claim.
            volume.spec["claimRef", "uid"] == .string(claim.uid)
        else { return nil }
        return BoundClaim(claim: claim, volume: volume)
    }

    /// Returns the applications' pods that use one of the claims, or are about to.
    ///
    /// - Parameter claims: Of one namespace, as `NAMESPACE/NAME`.
    func users(of claims: [String]) async throws -> [Pod] {
        guard let namespace = claims.first?.prefix(while: { $0 != "/" }) else { return [] }
        let pods = try await list(Pod.groupKind, in: String(namespace), selector: "!\(VolumeBackup.taskLabel)")
        return pods.map { Pod($0) }.filter { !$0.isFinished && $0.volumeClaims.contains(where: claims.contains) }
    }

    @discardableResult
    func create(_ object: some Resource) async throws -> Unstructured {
        try await client.create(Unstructured(json: object.json), WriteOptions(fieldManager: Self.manager))
    }

    /// Applies a merge patch.
    func patch(_ key: ObjectKey, _ patch: JSONValue) async throws {
        _ = try await client.patch(key, .merge, patch, subresource: nil, WriteOptions(fieldManager: Self.manager))
    }

    /// Changes the status of an object as it is now.
    func changeStatus<Kind: TypedResource>(of object: Kind, _ change: (inout Kind) -> Void) async throws {
        guard let present = try await client.find(Kind.self, namespace: object.namespace, name: object.name),
            present.uid == object.uid
        else { return }
        var changed = present
        change(&changed)
        if changed != present { _ = try await client.updateStatus(changed, by: Self.manager) }
    }

    /// Deletes an object if it exists.
    func remove(_ key: ObjectKey) async throws {
        do {
            try await client.delete(key)
        } catch let error as StatusError where error.reason == .notFound {
            return
        }
    }

    /// Returns the movers' environment.
    ///
    /// - Throws: `notFound` if the site lacks a Secret.
    func environment(of cluster: EdgeCluster) async throws -> Secret {
        func secret(_ name: String) async throws -> Secret {
            guard let secret = try await access.inProject(client).find(Secret.self, namespace: project, name: name)
            else { throw StatusError(.notFound, "the site has not received the Secret \(name) from the hub") }
            return secret
        }
        let bucket = cluster.currentBackup.bucket ?? SnapshotBucket()
        return TaskObjects.environment(
            repository: Restic.repository(of: cluster.key, in: bucket),
            credentials: try await secret(bucket.credentialsFrom?.name ?? ""),
            key: try await secret(ObjectName.volumeKey(cluster.name)), proxy: await access.hub.proxy(for: bucket))
    }
}
