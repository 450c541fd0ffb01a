/// The progress of a pivot, which the hub stores in `EdgeCluster.status.pivot`. Every step is one durable write.
public struct PivotStatus: JSONView, FieldValue {
    public final class Fields: Sendable {
        public let step = Field<Step>("step", "The last step that was completed.", ifAbsent: .aborted)
        public let epoch = Field<Int>("epoch", "The epoch that the site has after the commit.", .counter)
        public let digest = Field<String>("digest", "The digest of the sealed bundle.")
        public let importedDigest = Field<String?>(
            "importedDigest", "The digest of the bundle that the first host has imported.")
        public let isReleasedAtSite = Field<Bool>(
            "released", "Whether the site has reported that its objects are no longer paused.", .omitEmpty)
        public let since = Field<Timestamp?>("since", "When the pivot reached its step.")
    }

    public static let fields = Fields()
    public var json: JSONValue

    /// Returns `nil` if there is no step that this release knows.
    public init?(json: JSONValue) {
        self.json = json
        guard has(\.step) else { return nil }
    }

    public init(step: Step, epoch: Int, digest: String, since: Timestamp? = nil) {
        json = [:]
        self.step = step
        self.epoch = epoch
        self.digest = digest
        self.since = since
    }

    public static func decodeField(_ json: JSONValue) -> PivotStatus? { PivotStatus(json: json) }

    /// The steps of a pivot, in order.
    public enum Step: String, CaseIterable, FieldValue {
        /// The objects are paused at the hub, and `digest` identifies their bundle.
        case sealed = "Sealed"
        /// The first host has reported exactly that bundle in `importedDigest`.
        case imported = "Imported"
        /// `owner` and `epoch` have changed, in one compare-and-swap. The pivot can no longer be aborted.
        case committed = "Committed"
        /// The site has reported that it has unpaused its objects.
        case released = "Released"
        /// The hub's copies are gone.
        case deleted = "Deleted"
        /// The hub unpauses its objects. The pivot's epoch is never used again.
        case aborted = "Aborted"
    }

    /// Returns the pivot after a restore of the hub or the loss of the site. `since` stays unset until the hub resumes
    /// the cluster, which is when hosts can find their HostMachines there again.
    public static func abortedByLoss(epoch: Int) -> PivotStatus {
        PivotStatus(step: .aborted, epoch: epoch, digest: "")
    }

    /// Whether the objects are sealed and not yet committed, so that neither the hub nor the site reconciles them.
    public var isUnderWay: Bool { self.step == .sealed || self.step == .imported }

    /// Whether a restore of the hub or the loss of the site has aborted the pivot.
    public var followsLoss: Bool { self.step == .aborted && self.digest.isEmpty }

    /// Whether the site may still have to import, to unpause, or to clean up after an abort.
    public var awaitsSite: Bool { self.step != .released && self.step != .deleted }
}
