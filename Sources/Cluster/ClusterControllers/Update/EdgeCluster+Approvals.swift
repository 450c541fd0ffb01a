public import CorbelAPI

extension EdgeCluster {
    /// The digests that the spec approves, by field.
    public var namedApprovals: [String: String] {
        let (policy, fields) = (self.updatePolicy, UpdatePolicy.fields)
        var digests: [String: String] = [:]
        digests[fields.approvedRevision.key] = policy.approvedRevision
        digests[fields.approvedDowntime.key] = policy.approvedDowntime
        return digests
    }

    /// Marks digests as used if the spec names them, and forgets those that another digest has replaced.
    public mutating func use(approvals digests: [String: String]) {
        let named = namedApprovals
        let kept = self.usedApprovals.filter { named[$0.key] == nil || named[$0.key] == $0.value }
        self.usedApprovals = kept.merging(digests.filter { named[$0.key] == $0.value }) { $1 }
    }
}
