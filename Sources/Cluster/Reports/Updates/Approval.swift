public import CorbelAPI

/// The approval of exactly one revision.
public struct Approval: Sendable {
    /// The user who approves.
    public var by: String
    public var time: Timestamp
    /// Whether the approval includes the downtime that the update causes.
    public var allowsDowntime: Bool
    /// Whether the update need not wait for a maintenance window.
    public var ignoresWindows: Bool
    /// Whether the update need not wait for system pods that are not ready.
    public var ignoresSystemPods: Bool
    /// Whether the update may run while Kubernetes is down. That includes its downtime, at any time.
    public var isRepair: Bool
    /// Whether the approval need not wait for the hub's rehearsal.
    public var skipsRehearsal = false

    public init(
        by: String, time: Timestamp, allowsDowntime: Bool, ignoresWindows: Bool = false,
        ignoresSystemPods: Bool = false,
        isRepair: Bool = false
    ) {
        self.by = by
        self.time = time
        self.allowsDowntime = allowsDowntime || isRepair
        self.ignoresWindows = ignoresWindows || isRepair
        self.isRepair = isRepair
        self.ignoresSystemPods = ignoresSystemPods
    }

    /// - Throws: ``UserFacingError`` if the update has finished.
    public static func check(_ update: ClusterUpdate) throws(UserFacingError) {
        guard update.isFinal else { return }
        throw UserFacingError(
            "update \(update.name) is \(update.phase.rawValue): there is nothing to approve",
            hint: "run `corbel plan \(update.clusterName) -n \(update.namespace)` to see whether there are changes")
    }

    /// Returns the merge patch that approves an update, or `nil` if everything that this approval allows is already
    /// approved.
    ///
    /// - Throws: ``UserFacingError`` if the update has finished, or causes downtime that this approval excludes.
    public func patch(_ update: ClusterUpdate) throws(UserFacingError) -> JSONValue? {
        try Self.check(update)
        let downtime = update.missingDowntime
        if let downtime, !allowsDowntime {
            throw UserFacingError(
                "update \(update.name) causes downtime: \(downtime)", hint: "to approve that too, pass --downtime")
        }
        // What was approved before stays approved.
        let previous = update.isApproved ? update.approval : UpdateApproval()
        var approval = UpdateApproval()
        approval.isApproved = true
        approval.revision = update.toRevision
        approval.approver = by
        approval.time = time
        approval.allowsDowntime = allowsDowntime || previous.allowsDowntime
        approval.ignoresWindows = ignoresWindows || previous.ignoresWindows
        approval.ignoresSystemPods = ignoresSystemPods || previous.ignoresSystemPods
        approval.isRepair = isRepair || previous.isRepair
        approval.skipsRehearsal = (skipsRehearsal || isRepair) && update.awaitsRehearsal || previous.skipsRehearsal
        let allowsMore =
            approval.ignoresWindows != previous.ignoresWindows
            || approval.ignoresSystemPods != previous.ignoresSystemPods || approval.isRepair != previous.isRepair
        if update.isApproved, downtime == nil, !allowsMore { return nil }
        // A merge patch needs an explicit null to clear a flag that an invalid approval has left behind.
        for flag in [UpdateApproval.fields.ignoresWindows, UpdateApproval.fields.ignoresSystemPods] {
            if !flag.value(in: approval.json) { approval.json[path: flag.path] = JSONValue.null }
        }
        if update.approval.isRepair, !approval.isRepair {
            approval.json[path: UpdateApproval.fields.isRepair.path] = JSONValue.null
        }
        var patch = ClusterUpdate(json: [:])
        patch.approval = approval
        return patch.json
    }
}
