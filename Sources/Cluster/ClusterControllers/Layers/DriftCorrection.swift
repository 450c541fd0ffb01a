import CorbelAPI

/// The last correction of an object that another client had changed or deleted.
struct DriftCorrection: Hashable {
    /// The number of consecutive corrections without a backoff. More suggest a conflict with another controller.
    private static let immediateCorrections = 3
    /// The time without a correction after which the count starts again; longer than any backoff.
    private static let resetInterval = Duration.seconds(3600)

    /// The version that was corrected; empty if the object was missing. If the correction leaves it unchanged, the API
    /// server has only normalised the value.
    var version: String
    /// The number of consecutive corrections; 0 if only the manifest had changed.
    var count = 0
    var at: Timestamp?

    /// Returns the generation of the object, which ignores its status. Returns its resourceVersion for the many kinds
    /// that have no generation, and if labels or annotations differ, which the generation ignores too.
    static func version(of live: Unstructured, appliedAs manifest: Unstructured) -> String {
        var metadata = manifest.json["metadata"] ?? [:]
        metadata["namespace"] = nil
        let hasMetadata = live.json["metadata"]?.contains(metadata) == true
        return live.generation > 0 && hasMetadata ? String(live.generation) : "v\(live.resourceVersion)"
    }

    func consecutiveCount(now: Timestamp) -> Int {
        guard let at, now - at < Self.resetInterval else { return 0 }
        return count
    }

    /// Returns the remaining backoff, or `nil` if the object is corrected now.
    func backoff(now: Timestamp) -> Duration? {
        count < Self.immediateCorrections
            ? nil : RetriedTask.backoff(since: at, after: count - Self.immediateCorrections + 1, now: now)
    }
}
