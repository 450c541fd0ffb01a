import ClusterControllers
public import CorbelAPI
import Reports
public import ResourceClient
import Revisions

/// Finds the running clusters that get a new revision when profiles, packs or Secrets with variables are applied.
public struct ChangedClusters: Sendable {
    public struct Change: Sendable, Hashable {
        public var cluster: ObjectKey
        /// The name of the revision that the hub will create.
        public var revision: String
    }

    /// The kinds from which revisions are resolved.
    private static let inputKinds: Set<GroupKind> = [
        ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind, EdgeHost.groupKind,
    ]

    private let client: any ResourceClient
    private let planning: any PlanningService
    /// The `latestRevision` of each running cluster before the apply.
    private let revisions: [ObjectKey: String]

    /// Records the revisions of the clusters that `manifests` may affect. Call it before the apply.
    ///
    /// Skips paused, restored and moving clusters, for which the hub creates no revisions, and the clusters in
    /// `manifests`, for which the caller waits separately.
    public init(before manifests: [Manifest], _ client: any ResourceClient, planning: any PlanningService) async throws
    {
        self.client = client
        self.planning = planning
        let objects = manifests.map(\.object)
        let namespaces = Self.namespaces(ofInputsAmong: objects)
        let written = Set(objects.map(\.key))
        let inputs = objects.filter { Self.inputKinds.contains($0.groupKind) }
        let clusters = try await Self.ifPermitted { [client] () -> [EdgeCluster] in
            if let affected = try await AffectedClusters.of(inputs, client) { return affected }
            var all: [EdgeCluster] = []
            for namespace in namespaces { all += try await client.list(EdgeCluster.self, namespace: namespace) }
            return all
        }
        var revisions: [ObjectKey: String] = [:]
        for cluster in clusters ?? []
        where cluster.currentRevision != nil && !cluster.isPaused && cluster.hubMayAct && !written.contains(cluster.key)
        {
            revisions[cluster.key] = cluster.latestRevision
        }
        self.revisions = revisions
    }

    /// Returns the namespaces in which `objects` may cause new revisions.
    static func namespaces(ofInputsAmong objects: [Unstructured]) -> Set<String> {
        Set(objects.filter { inputKinds.contains($0.groupKind) }.map(\.namespace))
    }

    /// Returns the clusters that get a new revision. Calls `report` for each cluster whose spec does not resolve.
    public func changes(report: @Sendable (String) -> Void) async throws -> [Change] {
        guard !revisions.isEmpty else { return [] }
        return try await Self.ifPermitted {
            let snapshot = try await snapshot()
            let clusters = snapshot.clusters.filter { revisions[$0.key] != nil }
            let updates = try await snapshot.updates(of: clusters)
            var changes: [Change] = []
            for cluster in clusters {
                let input = try await snapshot.input(for: cluster, updates: updates[cluster.key] ?? [])
                if let change = try await change(for: input, report: report) { changes.append(change) }
            }
            return changes
        } ?? []
    }

    private func snapshot() async throws -> PlanSnapshot {
        guard revisions.count <= AffectedClusters.limit else {
            let namespaces = Set(revisions.keys.map(\.namespace))
            return try await PlanSnapshot(client, planning: planning, namespaces: namespaces, applied: [])
        }
        let originals = try await AffectedClusters.clusters(revisions.keys, client)
        return try await PlanSnapshot(client, planning: planning, originals: originals, applied: [])
    }

    private func change(for input: PlanInput, report: (String) -> Void) async throws -> Change? {
        let cluster = input.cluster
        if let validity = cluster.condition(.specValid), validity.status == .isFalse {
            report("\(cluster.name) accepts no changes until its spec is corrected: \(validity.message)")
            return nil
        }
        do {
            let plan = try await input.plan(readsLayers: false)
            guard plan.plan.hasChanges, plan.revision.name != revisions[cluster.key] else { return nil }
            return Change(cluster: cluster.key, revision: plan.revision.name)
        } catch let error as UserFacingError {
            report(error.message)
            return nil
        }
    }

    /// Returns `nil` if access is denied. A user may be allowed to apply profiles, but not to read clusters or Secrets.
    private static func ifPermitted<Value>(_ read: () async throws -> Value) async throws -> Value? {
        do {
            return try await read()
        } catch let error as StatusError where error.reason == .forbidden {
            return nil
        }
    }
}
