import APIMachinery
public import CorbelAPI

extension AlertReceiver {
    /// Returns the notifications of a log that the receiver has not accepted yet, oldest first.
    ///
    /// A firing alert is always due. Other notifications are due for `AlertLog.deliveryPeriod`, and only to the
    /// receivers that existed when they were recorded.
    public func notifications(dueFrom log: AlertLog, now: Timestamp) -> [ClusterNotification] {
        guard selects(log) else { return [] }
        let firing = log.alerts.compactMap { $0.notification }
        let start = max(creationTimestamp ?? now, now - AlertLog.deliveryPeriod)
        let recent = log.notifications.filter { ($0.time ?? now) >= start && !firing.contains($0) }
        let last = log.delivered[uid] ?? 0
        return (firing + recent).filter { $0.sequence > last && wants($0.state == .event ? .updates : .alerts) }
            .sorted { $0.sequence < $1.sequence }
    }

    /// Returns the firing alerts of a log that the receiver wants, with their current causes.
    public func firingAlerts(in log: AlertLog) -> [ClusterNotification] {
        guard wants(.alerts), selects(log) else { return [] }
        return log.alerts.compactMap { alert in
            var notification = alert.notification
            notification?.message = alert.message
            return notification
        }
    }

    private func wants(_ topic: Topic) -> Bool { self.topics.isEmpty || self.topics.contains(topic) }

    private func selects(_ log: AlertLog) -> Bool {
        (try? LabelSelector(parsing: self.clusterSelector))?.matches(log.clusterLabels) ?? false
    }
}
