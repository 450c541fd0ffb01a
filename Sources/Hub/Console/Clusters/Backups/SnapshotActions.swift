import ContentStore
import CorbelAPI
import OCI
import RegistryClient
import Reports
import ResourceClient
import Snapshots
import WebUI

/// Takes, downloads and deletes a snapshot, as `corbel snapshot` does.
enum SnapshotActions {
    static func take(_ context: PageContext) async throws -> Outcome {
        let cluster = try await context.read(EdgeCluster.self)
        let request = EtcdSnapshot(requestedOf: cluster, now: context.now)
        let created = try await context.client.create(request, by: PageContext.fieldManager)
        return .redirect(ConsolePath.cluster(cluster, page: "backups"), notice: "\(created.name) is requested.")
    }

    /// Sends an archive in the hub's registry. The hub never connects to a user's bucket.
    static func download(_ context: PageContext) async throws -> Outcome {
        let snapshot = try await read(context)
        guard snapshot.isRestorable, snapshot.bucket == nil, let blob = snapshot.blob else {
            throw UserFacingError(
                "the hub does not have the archive of \(snapshot.name)",
                hint: "once it is stored, run `corbel snapshot download \(snapshot.name) -n \(snapshot.namespace)`")
        }
        let chunks = try await context.registry.readBlob(blob.digest, in: .content(of: snapshot.namespace), from: 0)
        return .download(name: snapshot.fileName, length: blob.size) { _ in try await chunks.nextChunk() ?? [] }
    }

    static func deletionPage(_ context: PageContext) async throws -> any Page {
        let (cluster, snapshot) = (try await context.read(EdgeCluster.self), try await read(context))
        return RemovalPage(
            title: "Delete \(snapshot.name)", section: .fleet, back: ConsolePath.cluster(cluster, page: "backups"),
            consequences: ["Deleting the snapshot \(EtcdSnapshot.deletionConsequence)."], form: context.form)
    }

    static func delete(_ context: PageContext) async throws -> Submission {
        let (cluster, snapshot) = (try await context.read(EdgeCluster.self), try await read(context))
        let back = ConsolePath.cluster(cluster, page: "backups")
        return Submission([.delete(snapshot.key)], then: .redirect(back, notice: "\(snapshot.name) is being deleted."))
    }

    private static func read(_ context: PageContext) async throws -> EtcdSnapshot {
        let project = try await context.read(EdgeCluster.self).namespace
        return try await context.read(EtcdSnapshot.self, in: project, name: context.parameter("snapshot"))
    }
}
