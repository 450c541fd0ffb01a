import ClusterControllers
public import ControlLoop
public import CorbelAPI

// The hub's handling of a pivot's status: what hosts report, and what the hub waits for.
extension PivotStatus {
    /// Reads the current pivot of a cluster. `nil` before a pivot, and for a restored cluster, whose status may
    /// describe a pivot that finished long ago.
    public init?(of cluster: EdgeCluster) {
        // A report that is left over from a restore must not be written back with the pivot.
        var current = cluster
        current.removeRestoreReport()
        guard !current.isRestored, let pivot = current.pivot else { return nil }
        self = pivot
    }

    /// Records the digest that a host reports to the endpoint `…/edgeclusters/<name>/pivot`.
    ///
    /// - Throws: A conflict if the report is for another epoch, or arrives after the commit.
    public mutating func recordImport(digest: String, epoch: Int) throws {
        guard epoch == self.epoch, isUnderWay else { throw conflict(withReportFor: epoch) }
        self.importedDigest = digest
    }

    /// Records that the site has unpaused its objects.
    ///
    /// - Throws: A conflict if the report is for another epoch, or the pivot has not committed.
    public mutating func recordRelease(epoch: Int) throws {
        guard epoch == self.epoch, self.step == .committed || self.step == .released || self.step == .deleted else {
            throw conflict(withReportFor: epoch)
        }
        self.isReleasedAtSite = true
    }

    private func conflict(withReportFor reported: Int) -> StatusError {
        StatusError(
            .conflict,
            "the pivot is at step \(self.step.rawValue) of epoch \(self.epoch); the report is for epoch \(reported)")
    }

    /// Returns the wait for the site, or `nil` if the next step is the hub's.
    public func wait(on cluster: EdgeCluster) -> Wait? {
        switch self.step {
        case .sealed, .imported: self.importedDigest == self.digest ? nil : importWait(on: cluster)
        case .committed: self.isReleasedAtSite ? nil : releaseWait(on: cluster)
        case .released, .deleted, .aborted: nil
        }
    }

    func importWait(on cluster: EdgeCluster) -> Wait {
        Wait(
            .pivotImport, "the first control-plane host has not reported yet that it has the cluster's objects",
            on: cluster.key, since: self.since,
            unblockedBy:
                "the first control-plane host is connected, and its API server responds; or, if that host is "
                + "permanently lost, the cluster is deleted and created again")
    }

    func releaseWait(on cluster: EdgeCluster) -> Wait {
        Wait(
            .pivotRelease, "the site's controllers are taking over",
            on: cluster.key, since: self.since, unblockedBy: "the site is connected to the hub")
    }
}
