import ControlLoop
import CorbelAPI
import Revisions

/// Determines which revisions and updates of a cluster are no longer needed. They are deleted, like old ReplicaSets of
/// a Deployment, so that the history stays bounded.
///
///     revisions that are kept  the newest ten
///                              those that the cluster, a Machine, a HostMachine or an EtcdSnapshot names
///                              those of open updates, including updates that only the hub still lists as open
///                              those of started updates to the current revision or a later one: `UpdateOrigins` reads
///                              from them what each host runs, and a revert needs them
///     updates that are kept    those of kept revisions
///                              the newest ten that updated a host: `StepDurations` reads their timings
///                              those that left a Node cordoned, which the next update uncordons
struct RevisionRetention {
    static let limit = 10

    /// Oldest first.
    let leftOverRevisions: [ClusterRevision]
    let leftOverUpdates: [ClusterUpdate]

    init(_ scope: ClusterScope) {
        let revisions = scope.snapshot.list(
            ClusterRevision.self, namespace: scope.namespace, with: .cluster, scope.name
        ).sorted { $0.precedes($1) }
        let updates = scope.updates
        let history = Set(revisions.dropLast(Self.limit).map(\.name))
        let current = revisions.first { $0.name == scope.edgeCluster?.currentRevision }
        let older = Set(revisions.filter { revision in current.map(revision.precedes) ?? false }.map(\.name))
        let names = Set(revisions.map(\.name))
        let open = Set(scope.edgeCluster?.openUpdates ?? [])
        let relevant = updates.filter { update in
            !update.isFinal || open.contains(update.name)
                || update.startedAt != nil && names.contains(update.toRevision) && !older.contains(update.toRevision)
        }
        let expired = history.subtracting(relevant.flatMap(\.revisions) + Self.namedRevisions(scope))
            .filter { scope.edgeCluster?.revert?.mayName($0) != true }
        leftOverRevisions = revisions.filter { expired.contains($0.name) }

        let observed = updates.filter(\.hasUpdatedHost)
            .sorted { ($0.startedAt?.microseconds ?? 0) < ($1.startedAt?.microseconds ?? 0) }
        let kept = Set(observed.suffix(Self.limit).map(\.name))
        leftOverUpdates = updates.filter { update in
            update.isFinal && !open.contains(update.name) && !kept.contains(update.name)
                && (expired.contains(update.toRevision) || !names.contains(update.toRevision))
        }
    }

    private static func namedRevisions(_ scope: ClusterScope) -> [String] {
        let cluster = [
            scope.edgeCluster?.latestRevision, scope.edgeCluster?.currentRevision,
            scope.cluster?.annotation(Annotation.revision),
        ]
        let hosts = scope.hostMachines.flatMap {
            [$0.running?.revision, $0.desired?.revision, $0.task?.target?.revision]
        }
        let snapshots = scope.snapshot.list(EtcdSnapshot.self, namespace: scope.namespace, with: .cluster, scope.name)
            .map { $0.clusterRevision }
        return (cluster + hosts + snapshots + scope.machines.map { $0.annotation(Annotation.revision) }).compactMap(
            \.self)
    }
}

extension ClusterUpdate {
    /// Whether a host has finished a task of the update.
    fileprivate var hasUpdatedHost: Bool { self.hostStatuses.contains { $0.transitions.last?.phase == .done } }
}
