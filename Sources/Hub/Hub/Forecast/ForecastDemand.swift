import CorbelAPI
import ClusterControllers
import Revisions

/// Decides which updates need a forecast, and what to rehearse for it.
enum ForecastDemand {
    /// The maximum number of hosts in an automatic rehearsal: the work grows with the square of their number.
    static let hostLimit = 64

    /// An update that waits for its forecast. It is read again when its turn comes: the rehearsals before it may take
    /// hours.
    struct QueuedUpdate: Sendable, Hashable {
        var key: ObjectKey
        /// The names of all updates of its cluster.
        var history: [String]
    }

    /// Returns the updates that need a forecast. The one that has waited longest comes first.
    ///
    /// - Parameters:
    ///   - updates: All updates.
    ///   - given: The UIDs of updates to skip.
    static func queue(of updates: [ClusterUpdate], except given: Set<String>) -> [QueuedUpdate] {
        let histories = Dictionary(grouping: updates, by: \.cluster).mapValues { $0.map(\.name) }
        return updates.filter { $0.wantsForecast && !given.contains($0.uid) }.sorted {
            ($0.creationTimestamp?.rfc3339 ?? "", $0.key) < ($1.creationTimestamp?.rfc3339 ?? "", $1.key)
        }.map { QueuedUpdate(key: $0.key, history: histories[$0.cluster] ?? []) }
    }

    /// Returns what to rehearse, or why that is not possible.
    ///
    /// - Parameters:
    ///   - revisions: Revisions that include those that hosts of the cluster run, and the one that the
    ///     update leads to.
    ///   - history: The updates of the cluster.
    ///   - imageBytes: The length of the operating system image in the target revision, if it is known.
    static func change(
        of update: ClusterUpdate, cluster: EdgeCluster?, revisions: [ClusterRevision], history: [ClusterUpdate],
        imageBytes: Int64?
    ) -> Result<ProposedChange, RehearsalObstacle> {
        guard let cluster else {
            return .failure(RehearsalObstacle("ClusterMissing", "there is no cluster \(update.clusterName)"))
        }
        let names = [cluster.currentRevision ?? update.fromRevision, update.toRevision]
        let found = names.compactMap { name in revisions.first { $0.name == name } }
        guard let from = found.first, let to = found.last, found.count == names.count else {
            let missing = names.filter { name in !revisions.contains { $0.name == name } }
            return .failure(
                RehearsalObstacle("RevisionMissing", "there is no revision \(missing.joined(separator: " and no "))"))
        }
        let count = update.plannedHosts.count
        guard count <= hostLimit else {
            let advice = "`corbel plan \(cluster.name) -n \(cluster.namespace) --rehearse` has no limit"
            return .failure(
                RehearsalObstacle("TooManyHosts", "\(count) hosts exceed the limit of \(hostLimit): \(advice)"))
        }
        return .success(
            ProposedChange(
                of: update, cluster: cluster, from: from, to: to, revisions: revisions, history: history,
                imageBytes: imageBytes))
    }

    /// Returns the JSON patch (RFC 6902) that adds the forecast to an update, and changes nothing else in it. It
    /// applies to this very update only, and not to another one of the same name.
    static func patch(_ outcome: RehearsalOutcome, for update: ClusterUpdate) -> JSONValue {
        let forecast: JSONValue =
            switch outcome {
            case .forecast(let forecast): forecast
            case .refused(let obstacle): ["toRevision": .string(update.toRevision), "refused": obstacle.json]
            }
        return [
            ["op": "test", "path": "/metadata/uid", "value": .string(update.uid)],
            ["op": "add", "path": "/spec/forecast", "value": forecast],
        ]
    }
}

extension RehearsalObstacle: Error {}

extension ClusterUpdate {
    fileprivate var cluster: ObjectKey { EdgeCluster.key(namespace: namespace, name: clusterName) }

    /// Whether the update awaits approval and has no forecast for its target revision.
    var wantsForecast: Bool {
        awaitsApproval && canUseForecast && forecast?["toRevision"]?.stringValue != toRevision
    }

    /// Whether a forecast may still be useful. After an approval, it can still be compared with what happened.
    var canUseForecast: Bool {
        !isDeleting && !isAborted && phase != .superseded && phase != .aborted
            // The site's copy is about to replace the update, and would be behind one that was written since.
            && !isRestored
    }
}
