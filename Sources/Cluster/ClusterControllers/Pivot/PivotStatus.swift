import ControlLoop
public import CorbelAPI

/// The progress of a pivot, stored at the hub in `EdgeCluster.status.pivot`. Every step is one durable write.
///
///     step       written by     what has happened
///     Sealed     the hub     (a) the objects are paused, and sealed under the next epoch; `digest` names the bundle
///     Imported   the hub     (c) the first host holds exactly that bundle: `importedDigest`
///     Committed  the hub     (d) by compare-and-swap: plane and epoch have changed; only forward from here
///     Released   the hub     (e) the site has reported, in `released`, that its objects are no longer paused
///     Deleted    the hub     (f) the hub's copies are gone
///     Aborted    the hub     before (d): the objects are unpaused, the epoch is burnt
public struct PivotStatus: Sendable, Hashable {
    public enum Step: String, Sendable, Hashable {
        case sealed = "Sealed"
        case imported = "Imported"
        case committed = "Committed"
        case released = "Released"
        case deleted = "Deleted"
        case aborted = "Aborted"
    }

    public var step: Step
    /// The epoch that the site has after the commit.
    public var epoch: Int
    /// `sha256:` and 64 hexadecimal digits.
    public var digest: String
    /// The digest of the bundle that the first host reports to have.
    public var importedDigest: String?
    /// Whether the site has reported that its objects are no longer paused.
    public var isReleasedAtSite: Bool
    public var since: Timestamp?

    public init(step: Step, epoch: Int, digest: String, since: Timestamp? = nil) {
        self.step = step
        self.epoch = epoch
        self.digest = digest
        self.since = since
        isReleasedAtSite = false
    }

    /// Reads the pivot of a cluster. `nil` before a pivot, and for a restored cluster, whose status may describe a
    /// pivot that finished long ago.
    public init?(of cluster: EdgeCluster) {
        guard !cluster.isRestored, let pivot = cluster.json["status", "pivot"] else { return nil }
        self.init(json: pivot)
    }

    init?(json pivot: JSONValue) {
        guard let step = pivot["step"]?.stringValue.flatMap(Step.init) else { return nil }
        self.step = step
        epoch = pivot["epoch"]?.intValue ?? 0
        digest = pivot["digest"]?.stringValue ?? ""
        importedDigest = pivot["importedDigest"]?.stringValue
        isReleasedAtSite = pivot["released"]?.boolValue ?? false
        since = pivot["since"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    public var json: JSONValue {
        var json: JSONValue = ["step": .string(step.rawValue), "epoch": JSONValue(epoch), "digest": .string(digest)]
        json["importedDigest"] = importedDigest.map { .string($0) }
        if isReleasedAtSite { json["released"] = true }
        json["since"] = since.map { .string($0.rfc3339) }
        return json
    }

    /// Whether the cluster's objects currently belong to neither plane.
    public var isUnderWay: Bool { step == .sealed || step == .imported }

    /// Whether a restore of the hub or the loss of the site has aborted it. Hosts may serve a cluster that the
    /// hub knows nothing of.
    var followsLoss: Bool { step == .aborted && digest.isEmpty }

    /// Whether the site may still have work to do: to import, to release, or to clean up after an abort.
    public var awaitsSite: Bool { step != .released && step != .deleted }

    /// Records the digest that a host reports through the endpoint `…/edgeclusters/<name>/pivot`. Throws a conflict
    /// if the report is of another epoch, and therefore stale, or comes after the commit, when it adds nothing.
    public mutating func take(importedDigest: String, epoch: Int) throws {
        guard epoch == self.epoch, isUnderWay else { throw Self.stale(epoch, self) }
        self.importedDigest = importedDigest
    }

    /// Records that the site has unpaused its objects.
    public mutating func takeRelease(epoch: Int) throws {
        guard epoch == self.epoch, step == .committed || step == .released || step == .deleted else {
            throw Self.stale(epoch, self)
        }
        isReleasedAtSite = true
    }

    private static func stale(_ epoch: Int, _ status: PivotStatus) -> StatusError {
        StatusError(
            .conflict,
            "the pivot is at step \(status.step.rawValue) of epoch \(status.epoch); the report is for epoch \(epoch)")
    }
}

// Waits to display while a pivot is under way.
extension PivotStatus {
    /// Returns what the hub waits for, or `nil` if the next step is its own.
    func wait(on cluster: EdgeCluster) -> Wait? {
        switch step {
        case .sealed, .imported: importedDigest == digest ? nil : importWait(on: cluster)
        case .committed: isReleasedAtSite ? nil : releaseWait(on: cluster)
        case .released, .deleted, .aborted: nil
        }
    }

    func importWait(on cluster: EdgeCluster) -> Wait {
        Wait(
            "PivotImport", "the first control-plane host has not reported yet that it has the cluster's objects",
            on: cluster.key, since: since,
            unblockedBy:
                "the link to the first control-plane host is up, and its API server answers; or, if that host is "
                + "permanently lost, the cluster is deleted and created again")
    }

    func releaseWait(on cluster: EdgeCluster) -> Wait {
        Wait(
            "PivotRelease", "the site has not reported yet that its objects are no longer paused",
            on: cluster.key, since: since, unblockedBy: "the link to the site is up")
    }
}
