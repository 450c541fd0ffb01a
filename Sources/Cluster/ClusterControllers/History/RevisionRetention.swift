import ControlLoop
import CorbelAPI
import Revisions

/// Determines which revisions and updates of a cluster are no longer needed. They are deleted, like old ReplicaSets
/// of a Deployment, so that the history stays bounded however often a cluster changes.
///
///     revisions that stay     the newest ten
///                             those that the cluster, its machines or its hosts name
///                             those of open updates, including updates that only the hub still lists as open
///                             those of updates that began and led to what the cluster runs, or beyond: they show what
///                             each host runs (`UpdateOrigins`), and where a revert leads
///     updates that stay       those of revisions that stay
///                             the newest ten that updated hosts: they show how long steps take (`StepDurations`)
///                             those that have left a node cordoned, which the next update uncordons
struct RevisionRetention {
    static let limit = 10

    /// Oldest first.
    let leftOverRevisions: [ClusterRevision]
    let leftOverUpdates: [ClusterUpdate]

    init(_ scope: ClusterScope) {
        let revisions = scope.snapshot.list(ClusterRevision.self, namespace: scope.namespace)
            .filter { $0.clusterName == scope.name }.sorted { $0.precedes($1) }
        let updates = scope.updates
        let history = Set(revisions.dropLast(Self.limit).map(\.name))
        let current = revisions.first { $0.name == scope.edgeCluster?.currentRevision }
        let older = Set(revisions.filter { revision in current.map(revision.precedes) ?? false }.map(\.name))
        let names = Set(revisions.map(\.name))
        let open = Set(scope.edgeCluster?.openUpdates ?? [])
        let telling = updates.filter { update in
            !update.isFinal || open.contains(update.name)
                || update.startedAt != nil && names.contains(update.toRevision) && !older.contains(update.toRevision)
        }
        let leftOver = history.subtracting(telling.flatMap(\.revisions) + Self.namedRevisions(scope))
        leftOverRevisions = revisions.filter { leftOver.contains($0.name) }

        let observed = updates.filter(\.tookHostsThrough).sorted { ($0.startedAt ?? "") < ($1.startedAt ?? "") }
        let kept = Set(observed.suffix(Self.limit).map(\.name) + Self.cordoningUpdates(scope))
        leftOverUpdates = updates.filter { update in
            update.isFinal && !open.contains(update.name) && !kept.contains(update.name)
                && (leftOver.contains(update.toRevision) || !names.contains(update.toRevision))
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
        return (cluster + hosts + scope.machines.map { $0.annotation(Annotation.revision) }).compactMap(\.self)
    }

    private static func cordoningUpdates(_ scope: ClusterScope) -> [String] {
        scope.snapshot.list(Node.self).compactMap { $0.annotation(Annotation.cordonedBy) }
    }
}

extension ClusterUpdate {
    /// The time of the first step, as a string that can be compared.
    fileprivate var startedAt: String? { json["status", "startedAt"]?.stringValue }

    /// Whether a host has finished a task of the update.
    fileprivate var tookHostsThrough: Bool {
        (json["status", "hosts"]?.arrayValue ?? []).contains { host in
            host["phases"]?.arrayValue?.last?["phase"]?.stringValue == HostTaskStatus.Phase.done.rawValue
        }
    }
}
