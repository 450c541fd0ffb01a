import ClusterControllers
import Components
public import ContentStore
import ControllerRuntime
import CorbelAPI
public import Effects
public import Logging
import OCI
import Planning
public import ResourceClient

/// Moves the details of finished updates, and usage and events that are older than a day, from the store into the
/// registry (`Archivable`). One hub runs it.
public struct HistoryArchiver: Sendable {
    private static let manager = "corbel-history"

    private let client: any ResourceClient
    private let registry: any ContentStore
    private let time: any TimeSource
    private let logger: Logger

    public init(client: any ResourceClient, registry: any ContentStore, time: any TimeSource, logger: Logger) {
        self.client = client
        self.registry = registry
        self.time = time
        self.logger = logger
    }

    /// Archives what is due every hour, until it is cancelled.
    public func run() async throws {
        try await runPeriodically(to: "archive history", every: .seconds(3600), time: time, logger: logger, pass)
    }

    func pass() async throws {
        try await archiveAll(UsageHistory.self) { _ in true }
        try await archiveAll(Timeline.self) { _ in true }
        try await archiveAll(ClusterUpdate.self) { update in
            // People look at an update soon after its end. A site's clock may be ahead.
            let end = update.conditions.compactMap(\.lastTransitionTime).max()
            if let end, (Duration.zero ... .seconds(86_400)).contains(time.now - end) { return false }
            // The site, or another hub, may still compare its copy with this one.
            let cluster = try await client.find(EdgeCluster.self, namespace: update.namespace, name: update.clusterName)
            return !update.isRestored && cluster?.hubMayAct == true
                && cluster?.openUpdates.contains(update.name) == false
        }
    }

    private func archiveAll<Kind: Archivable>(_: Kind.Type, if mayChange: (Kind) async throws -> Bool) async throws {
        let errors = ObjectErrors(of: Self.manager, client: client, time: time, logger: logger)
        // A list would expire while a whole fleet is archived.
        var due: [ObjectKey] = []
        try await client.forEachObject(of: Kind.groupKind) { object in
            if Kind(object).abridged(at: time.now) != nil { due.append(object.key) }
        }
        for key in due {
            guard let object = try await client.find(key).map({ Kind($0) }), try await mayChange(object) else {
                continue
            }
            try await errors.isolating(object, to: "archive its history") { try await archive(object) }
        }
    }

    /// The blob is written first. If the object has changed meanwhile, nothing names the blob, and it is collected.
    private func archive<Kind: Archivable>(_ object: Kind) async throws {
        let now = time.now
        guard var abridged = object.abridged(at: now) else { return }
        var whole = try await registry.completed(object, now: now)
        // A registry may be incomplete while it is copied or repaired. After a week, the archive counts as lost.
        if let digest = whole.archiveDigest, object.abridged(at: now - .seconds(7 * 86_400)) == nil {
            throw StatusError(.notFound, "the registry cannot read its archive \(digest)")
        }
        whole.json["metadata"] = ["namespace": .string(object.namespace), "name": .string(object.name)]
        let blob = try await registry.writeBlob(whole.json.encoded, as: .bytes, in: .content(of: object.namespace))
        abridged.archiveDigest = blob.digest.description
        // They are as large as the rest of a finished update.
        abridged.json["metadata", "managedFields"] = [[:]]
        _ = try await client.update(abridged, by: Self.manager)
    }
}
