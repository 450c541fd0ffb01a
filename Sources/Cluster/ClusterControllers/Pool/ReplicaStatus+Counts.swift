import CorbelAPI

extension ReplicaStatus {
    /// Sets the counts that Cluster API's contract requires of every object with replicas.
    mutating func setCounts(of machines: [Machine]) {
        self.replicas = machines.count
        self.readyReplicas = machines.count { $0.isTrue(.ready) }
        self.availableReplicas = machines.count { $0.isTrue(.available) }
        self.upToDateReplicas = machines.count { $0.isTrue(.upToDate) }
    }
}
