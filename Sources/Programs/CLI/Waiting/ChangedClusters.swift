import CorbelAPI
import Effects
import KubeClient
import ClusterControllers
import Reports
import ResourceClient
import Revisions

/// The running clusters that get another revision because of what is applied: profiles, packs, and Secrets with the
/// values of variables.
struct ChangedClusters: Sendable {
    struct Change: Sendable, Hashable {
        var cluster: ObjectKey
        /// The name of the revision that the hub will create.
        var revision: String
    }

    private static let ingredients: Set<GroupKind> = [ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind]

    private let client: KubeClient
    /// The newest revision of each running cluster before anything is applied.
    private let revisions: [ObjectKey: String]

    /// Records the state of the clusters that the manifests may change, before they are applied. Leaves out clusters
    /// among the manifests, which are waited for separately, and clusters that the hub does not touch.
    init(before manifests: [Manifest], _ client: KubeClient) async throws {
        self.client = client
        let objects = manifests.map(\.object)
        let namespaces = Self.namespaces(ofIngredientsAmong: objects)
        let written = Set(objects.map(\.key))
        revisions =
            try await Self.ifPermitted { [client] in
                var revisions: [ObjectKey: String] = [:]
                for namespace in namespaces.sorted() {
                    for cluster in try await client.list(EdgeCluster.self, namespace: namespace)
                    where cluster.currentRevision != nil && !cluster.isPaused && !cluster.isRestored
                        && !written.contains(cluster.key)
                    {
                        revisions[cluster.key] = cluster.latestRevision
                    }
                }
                return revisions
            } ?? [:]
    }

    /// Returns the namespaces in which the objects may give other clusters another revision.
    static func namespaces(ofIngredientsAmong objects: [Unstructured]) -> Set<String> {
        Set(objects.filter { ingredients.contains($0.groupKind) }.map(\.namespace))
    }

    /// Returns the clusters that have changed since. Calls `report` for those that do not resolve to a revision.
    func changes(report: @Sendable (String) -> Void) async throws -> [Change] {
        guard !revisions.isEmpty else { return [] }
        let namespaces = Set(revisions.keys.map(\.namespace))
        return try await Self.ifPermitted {
            let survey = try await PlanSurvey(client, namespaces: namespaces, applied: [])
            let clusters = survey.clusters.filter { revisions[$0.key] != nil }
            let updates = try await survey.updates(of: clusters)
            var changes: [Change] = []
            for cluster in clusters {
                let basis = try await survey.basis(of: cluster, updates: updates[cluster.key] ?? [])
                if let change = change(by: basis, report: report) { changes.append(change) }
            }
            return changes
        } ?? []
    }

    private func change(by basis: PlanBasis, report: (String) -> Void) -> Change? {
        let cluster = basis.cluster
        if let validity = cluster.condition("SpecValid"), validity.status == .isFalse {
            report("\(cluster.name) accepts no changes until its spec is corrected: \(validity.message)")
            return nil
        }
        do {
            let plan = try basis.plan()
            guard plan.plan.hasChanges, plan.revision.name != revisions[cluster.key] else { return nil }
            return Change(cluster: cluster.key, revision: plan.revision.name)
        } catch {
            report(CommandFailure(diagnosing: error).message)
            return nil
        }
    }

    /// Returns `nil` if access is denied: not every user who may apply profiles may read clusters and Secrets.
    private static func ifPermitted<Answer>(_ read: () async throws -> Answer) async throws -> Answer? {
        do {
            return try await read()
        } catch let error as StatusError where error.reason == .forbidden {
            return nil
        }
    }
}

extension CommandContext {
    /// The hub resolves profiles within moments. If it takes longer, something else holds it up.
    private static let longestResolution = Duration.seconds(60)

    /// Waits until the hub has processed what was applied, and returns the clusters that now wait for approval.
    func waitForUpdates(
        of clusters: ChangedClusters, _ client: KubeClient, timeout: Duration
    ) async throws -> [ClusterResult] {
        progress.status("… checking which clusters change")
        defer { progress.end() }
        let end = time.uptime + min(timeout, Self.longestResolution)
        var results: [ClusterResult] = []
        var late: [String] = []
        for change in try await clusters.changes(report: { [progress] in progress.event($0) }) {
            if let found = try await result(of: change, client, until: end) {
                results += found
            } else {
                late.append(change.cluster.name)
            }
        }
        if !late.isEmpty {
            let names = late.count > 5 ? "\(late.count) clusters" : late.joined(separator: ", ")
            progress.event(
                "the hub has not processed the change for \(names) yet; run `corbel get clusterupdates` later")
        }
        return results
    }

    /// Returns the cluster if it now waits for approval; `nil` if the hub has not processed the change by `end`.
    /// After that time, each cluster is still checked once: one that is held up says nothing about the others.
    private func result(
        of change: ChangedClusters.Change, _ client: KubeClient, until end: Duration
    ) async throws -> [ClusterResult]? {
        let following = Following(client: client, time: time, progress: progress, timeout: end - time.uptime)
        return try await following.answer(about: change.cluster) { [progress] object -> [ClusterResult]? in
            guard let cluster = object.map({ EdgeCluster(json: $0.json) }) else { return [] }
            guard cluster.latestRevision == change.revision else { return nil }
            let judgement = ClusterJudgement(cluster)
            if let outcome = judgement.outcome, case .pendingApproval = outcome {
                return [ClusterResult(namespace: cluster.namespace, name: cluster.name, outcome: outcome)]
            }
            progress.event(judgement.summary)
            return []
        }
    }
}
