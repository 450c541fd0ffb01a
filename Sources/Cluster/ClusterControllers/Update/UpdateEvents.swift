import ControlLoop
import CorbelAPI

/// Events about the progress of an update. Events do not leave the plane that writes them: the site reports the
/// updates that it carries out, and the hub what it learns of them.
///
///     phase        event
///     Progressing  Begun, also in each further maintenance window; not at the end of a pause
///     Halted       Halted, a warning, with the cause
///     Completed    Completed
///     Aborted      Aborted
enum UpdateEvents {
    /// Returns the event for a change of phase at the site.
    static func event(from before: ClusterUpdate, to update: ClusterUpdate) -> EventDraft? {
        let isResumed = before.phase == .paused && !before.awaitsWindow && update.phase == .progressing
        return update.phase == before.phase || isResumed ? nil : event(of: update)
    }

    /// Returns the events at the hub, which remembers in the cluster's status what it has already reported.
    ///
    /// - Parameter updates: The updates of the cluster.
    static func events(
        from before: EdgeCluster, to cluster: EdgeCluster, _ updates: [ClusterUpdate]
    ) -> [EventDraft] {
        updates.filter { update in
            switch update.phase {
            case .progressing: names(update, "Reconciling", cluster) && !names(update, "Reconciling", before)
            case .halted: names(update, "Stalled", cluster) && !names(update, "Stalled", before)
            case .completed, .aborted: before.openUpdates.contains(update.name)
            case .pendingApproval, .paused, .superseded: false
            }
        }.compactMap(event)
    }

    /// Whether a condition reports the state of an update that has begun.
    private static func names(_ update: ClusterUpdate, _ type: String, _ cluster: EdgeCluster) -> Bool {
        guard let condition = cluster.condition(type), condition.reason != ClusterConditions.approved else {
            return false
        }
        return condition.message.contains(update.name)
    }

    private static func event(of update: ClusterUpdate) -> EventDraft? {
        switch update.phase {
        case .progressing:
            EventDraft(about: update, reason: "Begun", message: "the cluster is being updated to \(update.toRevision)")
        case .halted: EventDraft(about: update, .warning, reason: "Halted", message: update.haltMessage)
        case .completed:
            EventDraft(about: update, reason: "Completed", message: "the cluster runs \(update.toRevision)")
        case .aborted: EventDraft(about: update, reason: "Aborted", message: "the update was aborted")
        case .pendingApproval, .paused, .superseded: nil
        }
    }
}
