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

    public init(
        by: String, time: Timestamp, allowsDowntime: Bool, ignoresWindows: Bool = false, ignoresSystemPods: Bool = false
    ) {
        self.by = by
        self.time = time
        self.allowsDowntime = allowsDowntime
        self.ignoresWindows = ignoresWindows
        self.ignoresSystemPods = ignoresSystemPods
    }

    /// - Throws: ``Refusal`` if the update has finished.
    public static func check(_ update: ClusterUpdate) throws(Refusal) {
        guard update.isFinal else { return }
        throw Refusal(
            "the update \(update.name) is \(update.phase.rawValue): there is nothing to approve",
            hint: "run `corbel plan \(update.clusterName) -n \(update.namespace)` to see whether there are changes")
    }

    /// Returns the merge patch that approves an update, or `nil` if everything that this approval allows is already
    /// approved.
    ///
    /// - Throws: ``Refusal`` if the update has finished, or if it causes downtime that this approval does not include.
    public func patch(_ update: ClusterUpdate) throws(Refusal) -> JSONValue? {
        try Self.check(update)
        let downtime = update.missingDowntime
        if let downtime, !allowsDowntime {
            throw Refusal(
                "the update \(update.name) causes downtime: \(downtime)", hint: "to approve that too, pass --downtime")
        }
        // What was approved before stays approved.
        let before = update.isApproved ? update.json["spec", "approval"] : nil
        let ignoresWindows = ignoresWindows || before?["outsideWindows"] == true
        let ignoresSystemPods = ignoresSystemPods || before?["ignoreSystemPods"] == true
        let allowsMore = ignoresWindows != update.mayIgnoreWindows || ignoresSystemPods != update.mayIgnoreSystemPods
        if before != nil, downtime == nil, !allowsMore { return nil }
        return [
            "spec": [
                "approval": [
                    "approved": true, "revision": .string(update.toRevision), "by": .string(by),
                    "time": .string(time.rfc3339), "downtime": .bool(allowsDowntime || before?["downtime"] == true),
                    "outsideWindows": ignoresWindows ? true : .null,
                    "ignoreSystemPods": ignoresSystemPods ? true : .null,
                ]
            ]
        ]
    }
}
