/// A kind with parts that people may want to see later, and that no controller reads.
///
/// Every hub watches its store, and the leader has most objects in memory. So the hub moves these parts into a blob in
/// the project's registry, which has the whole object as JSON, and names that blob in an annotation.
public protocol Archivable: TypedResource, JSONView {
    /// Returns the object without the parts that are due for the archive; `nil` if none are.
    func abridged(at now: Timestamp) -> Self?

    /// Returns the object with the parts that an earlier state of it has, apart from those that have expired.
    func completed(from archived: Self, now: Timestamp) -> Self
}

extension Archivable {
    /// How long the parts stay in the object. This is also the shortest time between two blobs of one object.
    static var archiveAge: Duration { .seconds(86_400) }
}

extension Resource {
    /// The digest of the blob with the archived parts of an ``Archivable`` object.
    public var archiveDigest: String? {
        get { annotation("corbel.dev/archive") }
        set { annotations["corbel.dev/archive"] = newValue }
    }
}

/// A finished update keeps its hosts' progress and the impacts of its plan, from which later forecasts learn.
extension ClusterUpdate: Archivable {
    public func abridged(at now: Timestamp) -> ClusterUpdate? {
        guard isFinal, archiveDigest == nil, let created = creationTimestamp, now - created > Self.archiveAge else {
            return nil
        }
        var update = self
        let plan = PlanRecord.fields
        update.forecast = nil
        for key in [plan.highlights.key, plan.restarts.key, plan.warnings.key] { update.plan.json[key] = nil }
        update.plan.layers = self.plan.layers.map { original in
            var layer = original
            layer.json[PlanRecord.Layer.fields.changes.key] = nil
            return layer
        }
        return update
    }

    public func completed(from archived: ClusterUpdate, now: Timestamp) -> ClusterUpdate {
        var update = self
        update.plan = archived.plan
        update.forecast = archived.forecast
        return update
    }
}

extension Timeline: Archivable {
    public func abridged(at now: Timestamp) -> Timeline? {
        guard let oldest = self.events.first?.time, now - oldest > Self.archiveAge else { return nil }
        var timeline = self
        timeline.events = []
        return timeline
    }

    public func completed(from archived: Timeline, now: Timestamp) -> Timeline {
        var timeline = self
        timeline.events = archived.events.adding(self.events, now: now)
        return timeline
    }
}

extension UsageHistory: Archivable {
    public func abridged(at now: Timestamp) -> UsageHistory? {
        guard let oldest = self.series.start, now - oldest > Self.archiveAge else { return nil }
        var history = self
        history.series = UsageSeries()
        return history
    }

    public func completed(from archived: UsageHistory, now: Timestamp) -> UsageHistory {
        var history = self
        history.series = archived.series.merging(self.series, now: now)
        return history
    }
}
