public import ControlLoop
public import CorbelAPI

extension Wait {
    /// What ends the wait for an approval of downtime.
    public static let downtimeApproval = "the downtime is approved (spec.approval.downtime of the ClusterUpdate)"

    /// Returns the wait of an update that would take the cluster down because of `cause`.
    public static func downtime(_ cause: String, on update: ObjectKey, unblockedBy: String = downtimeApproval) -> Wait {
        Wait(.downtimeNotApproved, "the update takes the cluster down: \(cause)", on: update, unblockedBy: unblockedBy)
    }
}
