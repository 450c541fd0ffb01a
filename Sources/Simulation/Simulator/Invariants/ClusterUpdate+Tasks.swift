import CorbelAPI

// The ID of an update's task is `update-<name>-<attempt>`.

extension ClusterUpdate {
    /// Whether a task belongs to any attempt of this update.
    func issued(taskID: String) -> Bool { taskID.hasPrefix("update-\(name)-") }
}

extension HostTask {
    var belongsToUpdate: Bool { self.id.hasPrefix("update-") }
}
