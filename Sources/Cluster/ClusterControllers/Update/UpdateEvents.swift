public import ControlLoop
public import CorbelAPI

/// Events about the progress of an update. The link does not copy Events, so the site and the hub each record their
/// own.
///
///     phase        event
///     Progressing  Started, also in each further maintenance window; not at the end of a pause
///     Halted       Halted, a warning, with the cause
///     Completed    Completed
///     Aborted      Aborted
public enum UpdateEvents {
    /// Returns the event for a change of phase at the site.
    static func event(from before: ClusterUpdate, to update: ClusterUpdate) -> EventDraft? {
        let isResumed = before.phase == .paused && !before.awaitsWindow && update.phase == .progressing
        return update.phase == before.phase || isResumed ? nil : event(of: update)
    }

    /// Returns the events at the hub. Comparing the cluster's old and new status keeps them from repeating.
    ///
    /// - Parameter updates: The updates of the cluster.
    public static func events(
        from before: EdgeCluster, to cluster: EdgeCluster, _ updates: [ClusterUpdate]
    ) -> [EventDraft] {
        updates.filter { update in
            switch update.phase {
            case .progressing: isReported(update, .reconciling, cluster) && !isReported(update, .reconciling, before)
            case .halted: isReported(update, .stalled, cluster) && !isReported(update, .stalled, before)
            case .completed, .aborted: before.openUpdates.contains(update.name)
            case .pendingApproval, .paused, .superseded: false
            }
        }.compactMap(event)
    }

    /// Whether the cluster's condition `type` reports that `update` has started or halted.
    private static func isReported(_ update: ClusterUpdate, _ type: ConditionType, _ cluster: EdgeCluster) -> Bool {
        guard let condition = cluster.condition(type), condition.reason != .approved else {
            return false
        }
        return condition.message.contains(update.name)
    }

    private static func event(of update: ClusterUpdate) -> EventDraft? {
        switch update.phase {
        case .progressing:
            EventDraft(
                about: update, reason: "Started", message: "the cluster is being updated to \(update.toRevision)")
        case .halted: EventDraft(about: update, .warning, reason: "Halted", message: update.haltMessage)
        case .completed:
            EventDraft(about: update, reason: "Completed", message: "the cluster runs \(update.toRevision)")
        case .aborted: EventDraft(about: update, reason: "Aborted", message: "the update was aborted")
        case .pendingApproval, .paused, .superseded: nil
        }
    }
}
