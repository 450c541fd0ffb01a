import APIMachinery
public import Administration
import ClusterControllers
import Components
import CorbelAPI
public import Effects
public import Logging
import OCI
public import Registry
public import ResourceClient

/// Removes the images and blobs that no object uses, and the content of deleted projects.
public struct BlobCollector: Sendable {
    private static let interval = Duration.seconds(3600)

    let registry: Registry
    let client: any ResourceClient
    /// How long an image is kept after it was last used or pushed.
    var imageRetention = Garbage.imageRetention

    public init(registry: Registry, client: any ResourceClient, imageRetention: Duration = Garbage.imageRetention) {
        self.registry = registry
        self.client = client
        self.imageRetention = imageRetention
    }

    /// Collects every hour until it is cancelled.
    public func run(time: any TimeSource, logger: Logger) async throws {
        // A hub that was started with the wrong store must not empty the registry at once.
        try await time.sleep(for: Self.interval)
        try await runPeriodically(to: "collect unused blobs", every: Self.interval, time: time, logger: logger) {
            let garbage = try await collect(in: nil, gracePeriod: Garbage.gracePeriod, isDryRun: false)
            guard !garbage.isEmpty else { return }
            let bytes = garbage.reduce(0) { $0 + $1.size }
            logger.notice("removed unused blobs", metadata: ["count": "\(garbage.count)", "bytes": "\(bytes)"])
        }
    }

    /// - Parameter project: `nil` for all projects.
    /// - Throws: `notFound` if the project does not exist and has left no content.
    func collect(
        in project: String?, gracePeriod: Duration, isDryRun: Bool, onImage: (String) -> Void = { _ in }
    ) async throws -> [Registry.Garbage] {
        let projects = try await registry.projects()
        if let project, !projects.contains(project),
            try await !client.exists(Namespace.key(namespace: "", name: project))
        {
            throw StatusError(.notFound, "there is no project \"\(project)\"", kind: "namespaces", name: project)
        }
        var garbage: [Registry.Garbage] = []
        var failures: [String] = []
        for name in projects where project == nil || project == name {
            do {
                garbage += try await collect(of: name, gracePeriod: gracePeriod, isDryRun: isDryRun, onImage: onImage)
            } catch {
                try Task.checkCancellation()
                failures.append("\(name) (\(error))")
            }
        }
        if failures.isEmpty { return garbage }
        throw StatusError(.internalError, "collected the garbage of all projects except \(failures.abridged)")
    }

    private func collect(
        of project: String, gracePeriod: Duration, isDryRun: Bool, onImage: (String) -> Void
    ) async throws -> [Registry.Garbage] {
        guard try await client.exists(Namespace.key(namespace: "", name: project)) else {
            return try await registry.removeProject(project, isDryRun: isDryRun)
        }
        if !isDryRun { try await registry.removeUploads(in: project, idleFor: max(gracePeriod, .seconds(60))) }
        // Until the sites have reported, a restored hub does not know what they use.
        var isRestored = false
        try await client.forEachObject(of: EdgeCluster.groupKind, namespace: project) { cluster in
            if EdgeCluster(cluster).isRestored { isRestored = true }
        }
        if isRestored { return [] }
        let use = try await ContentUse(in: project, client: client, registry: registry)
        let removed = try await registry.collectManifests(
            in: project, keeping: use.roots, retention: max(imageRetention, gracePeriod), isDryRun: isDryRun,
            keepsTag: use.keepsTag, onUnused: onImage)
        return try await registry.collectGarbage(
            in: project, keeping: Set(use.roots.digests.keys), ignoring: removed, gracePeriod: gracePeriod,
            isDryRun: isDryRun)
    }
}
