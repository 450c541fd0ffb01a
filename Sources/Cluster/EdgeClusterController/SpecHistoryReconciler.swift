import ClusterControllers
public import ControlLoop
public import CorbelAPI
import Revisions

/// Keeps the latest texts of each profile, and of each cluster's own values, as SpecRevisions.
public struct SpecHistoryReconciler: Reconciler {
    public static let all: [any Reconciler] = [ClusterProfile.groupKind, EdgeCluster.groupKind].map {
        Self(primary: $0)
    }

    public let primary: GroupKind
    public var name: String { "\(primary.kind.lowercased())-history" }
    public var predicate: ChangePredicate { .spec }
    public var watches: [WatchedKind] { [WatchedKind(reading: SpecRevision.groupKind)] }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let owner = snapshot[key], !owner.isDeleting, var current = SpecRevision(of: owner) else { return .done }
        let texts = snapshot.list(SpecRevision.self, namespace: key.namespace, with: .owner, owner.uid)
            .sorted { $0.edits.last?.generation ?? 0 < $1.edits.last?.generation ?? 0 }
        guard texts.last?.name != current.name else { return .done }
        let edit = SpecRevision.Edit {
            $0.generation = Int(owner.generation)
            $0.author = owner.lastChange?.author
            $0.time = owner.lastChange?.time ?? now
        }
        var decision = Decision()
        if let stored = texts.first(where: { $0.name == current.name }) {
            var repeated = stored
            repeated.edits = Array((stored.edits + [edit]).suffix(SpecRevision.limit))
            decision.update(repeated, from: stored)
        } else {
            for oldest in texts.dropLast(SpecRevision.limit - 1) { decision.delete(oldest) }
            current.edits = [edit]
            decision.create(current)
        }
        return decision.outcome
    }
}
