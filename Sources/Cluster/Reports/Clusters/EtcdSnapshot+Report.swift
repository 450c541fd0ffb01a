public import CorbelAPI

extension EtcdSnapshot {
    /// Creates the request for a snapshot.
    ///
    /// - Parameter name: The name, with or without the cluster's prefix; `nil` for one from the time.
    public init(requestedOf cluster: EdgeCluster, name: String? = nil, reason: String? = nil, now: Timestamp) {
        let time = now.rfc3339.filter { $0.isNumber || $0 == "T" }.replacing("T", with: "-")
        let suffix = (name ?? time).trimmingPrefix(ObjectName.snapshot("", of: cluster.name))
        self.init(namespace: cluster.namespace, name: ObjectName.snapshot(String(suffix), of: cluster.name))
        self.clusterName = cluster.name
        self.reason = reason
    }

    /// Where the archive is, or what the snapshot waits for, as a phrase.
    public var whereabouts: String {
        if isDeleting { return "waiting for the site to remove its copies" }
        if let failure = self.failure { return "retrying: \(failure)" }
        switch self.phase {
        case .pending: return "waiting for the site to take it"
        case .taken: return "only on \(self.takenBy ?? "its host"), which is copying it"
        case .stored: return (self.bucket.map { "in \($0.url)" } ?? "at the hub") + (caveat.map { ", but \($0)" } ?? "")
        case .lost: return "missing from the hub's registry"
        }
    }

    /// What may keep a stored snapshot from being restored, as a clause.
    public var caveat: String? { self.isKeyMissing ? "the hub does not have its key" : self.omission }

    /// The name under which the archive is downloaded.
    public var fileName: String { "\(name).tar.gz.age" }

    /// What follows from deleting the snapshot, as the end of a sentence.
    public static let deletionConsequence =
        "removes its archive from the hub or the bucket, and from its host; this cannot be undone"
}
