import CorbelAPI

/// The approval in an EdgeCluster's spec. A user who has reviewed a change writes its digest into the same intent,
/// and the update to exactly that content may begin. Downtime is approved by the digest, too, so that neither
/// approval outlives its change.
///
/// A digest approves once. It stays in the spec, and the cluster may return to the same content: after a revert, or
/// through a user who may not approve. So `status.usedApprovals` keeps a used digest until another one replaces it;
/// clearing the field for a while does not renew the approval.
struct IntentApproval {
    /// The approver that the update records.
    static let author = "spec.update.approvedRevision of the EdgeCluster"

    private let digest: String
    private let isOfChange: Bool
    private let allowsChange: Bool
    private let allowsDowntime: Bool

    init(of target: ClusterRevision, in cluster: EdgeCluster) {
        let named = cluster.namedApprovals.filter { $0.value == target.digest }
        let unused = named.filter { cluster.usedApprovals[$0.key] != $0.value }
        digest = target.digest
        isOfChange = named["approvedRevision"] != nil
        allowsChange = unused["approvedRevision"] != nil
        allowsDowntime = unused["approvedDowntime"] != nil
    }

    /// Returns the update to the target, with the cluster's approval if the update lacks it.
    func given(to update: ClusterUpdate, now: Timestamp) -> ClusterUpdate {
        guard !update.isFinal else { return update }
        if update.isApproved {
            guard isOfChange, allowsDowntime, !update.allowsDowntime else { return update }
        } else if !allowsChange || update.plan["downtime"] != nil && !allowsDowntime {
            // With half of its approval, the update would begin and then wait for the other half midway.
            return update
        }
        var approved = update
        approved.json["spec", "approval"] = [
            "approved": true, "revision": .string(update.toRevision), "by": .string(Self.author),
            "time": .string(now.rfc3339), "downtime": .bool(allowsDowntime),
        ]
        // What a user has allowed before stays allowed.
        for field in ["outsideWindows", "ignoreSystemPods"] where update.isApproved {
            if update.spec["approval", field] == true { approved.json["spec", "approval", field] = true }
        }
        return approved
    }

    /// Returns the digests that are used up in this state of the update to the target, whoever has approved it.
    ///
    /// - Parameter update: The update, or `nil` if the cluster runs the target.
    func used(by update: ClusterUpdate?) -> [String: String] {
        var used: [String: String] = [:]
        if update.map({ $0.isApproved || $0.isFinal }) ?? true { used["approvedRevision"] = digest }
        if update.map({ $0.isApproved && $0.allowsDowntime || $0.isFinal }) ?? true {
            used["approvedDowntime"] = digest
        }
        return used
    }
}

extension ClusterUpdate {
    fileprivate var allowsDowntime: Bool { spec["approval", "downtime"]?.boolValue == true }

    /// Whether the update is approved by nothing but the intent.
    var isApprovedByIntent: Bool { isApproved && spec["approval", "by"]?.stringValue == IntentApproval.author }
}

extension EdgeCluster {
    /// The digests that the spec approves, by field.
    var namedApprovals: [String: String] {
        EdgeCluster.approvals.reduce(into: [:]) { $0[$1] = spec["update", $1]?.stringValue }
    }

    /// The digests that no longer approve anything, by field.
    var usedApprovals: [String: String] {
        get { json["status", "usedApprovals"]?.stringMap ?? [:] }
        set {
            let digests = newValue.sorted { $0.key < $1.key }.map { ($0.key, JSONValue.string($0.value)) }
            json["status", "usedApprovals"] = digests.isEmpty ? nil : .object(JSONObject(digests) { _, last in last })
        }
    }

    /// Marks digests as used if the spec names them, and forgets those that another digest has replaced.
    mutating func use(approvals digests: [String: String]) {
        let named = namedApprovals
        let kept = usedApprovals.filter { named[$0.key] == nil || named[$0.key] == $0.value }
        usedApprovals = kept.merging(digests.filter { named[$0.key] == $0.value }) { $1 }
    }
}
