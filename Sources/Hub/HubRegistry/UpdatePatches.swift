import ClusterControllers
import CorbelAPI
public import Effects
public import Logging
import OCI
public import ResourceClient

/// Starts the patches of each new update, so that they are usually ready when somebody has approved it.
///
/// It only saves time: if it misses an update, the first host that asks starts the patch.
public struct UpdatePatches: Sendable {
    /// The most pairs of revisions, and of images, that are remembered.
    private static let memoryLimit = 10_000

    private let patches: PatchService
    private let ownHost: String?
    private let client: any ResourceClient
    private let reflector: Reflector

    /// - Parameter ownHost: The host that the hub runs on. Its cluster uses no patches, since no link is in between.
    public init(
        _ patches: PatchService, ownHost: String?, client: any ResourceClient, time: any TimeSource, logger: Logger
    ) {
        self.patches = patches
        self.ownHost = ownHost
        self.client = client
        reflector = Reflector(client: client, time: time, logger: logger)
    }

    /// Runs until it is cancelled.
    public func run() async throws {
        // An update is written several times, and the updates of a fleet share their images.
        var seen: Set<[String]> = []
        try await reflector.listAndWatch(
            ClusterUpdate.groupKind, limit: 1, list: { _ in },
            change: { object, isDeleted in
                let update = ClusterUpdate(object)
                guard !isDeleted, !update.isFinal, update.startedAt == nil,
                    !update.plan.hosts.contains(where: { $0.name == ownHost })
                else { return }
                if seen.count >= Self.memoryLimit { seen = [] }
                try await start(for: update, &seen)
            })
    }

    /// - Parameter seen: The pairs of revisions, and of images, for which nothing is left to start.
    private func start(for update: ClusterUpdate, _ seen: inout Set<[String]>) async throws {
        let project = update.namespace
        let revisions = [project, update.fromRevision, update.toRevision]
        guard !seen.contains(revisions) else { return }
        let start = try await client.find(ClusterRevision.self, namespace: project, name: update.fromRevision)
        let target = try await client.find(ClusterRevision.self, namespace: project, name: update.toRevision)
        let pools = target?.distinctPools(after: start) ?? []
        let before = pools.flatMap { images(of: start?.forPool($0)) }
        let after = pools.flatMap { images(of: target?.forPool($0)) }
        var pairs: [[String]] = []
        for case (let old?, let new?) in zip(before, after) where old != new {
            let pair = [project, old.description, new.description]
            pairs.append(pair)
            if !seen.contains(pair), try await patches.anticipate(from: old, to: new, in: project) { seen.insert(pair) }
        }
        if seen.isSuperset(of: pairs) { seen.insert(revisions) }
    }

    /// Returns the digests of a revision's image files, each kind and architecture at a fixed position.
    private func images(of revision: ClusterRevision?) -> [Digest?] {
        let states = revision?.hostState.variants
        let digests: [String?] = (states ?? []).flatMap { [$0.osDigest, $0.kubernetesDigest, $0.agentDigest] }
        return digests.map { $0.flatMap { Digest($0) } }
    }
}
