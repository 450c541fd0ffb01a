import ClusterControllers
import CorbelAPI
import Revisions

/// Decides which updates need a forecast, and what to rehearse for it.
enum ForecastPolicy {
    /// The maximum number of hosts in an automatic rehearsal: the work grows with the square of their number.
    static let hostLimit = 64

    /// Returns what to rehearse, or why that is not possible.
    ///
    /// - Parameters:
    ///   - revisions: At least the revisions that the cluster's hosts run, and the update's target.
    ///   - history: The updates of the cluster.
    static func change(
        of update: ClusterUpdate, cluster: EdgeCluster?, revisions: [ClusterRevision], history: [ClusterUpdate]
    ) -> Result<ProposedChange, ForecastFailure> {
        guard let cluster else {
            return .failure(ForecastFailure(.clusterMissing, "there is no cluster \(update.clusterName)"))
        }
        let names = [cluster.currentRevision ?? update.fromRevision, update.toRevision]
        let found = names.compactMap { name in revisions.first { $0.name == name } }
        guard let from = found.first, let to = found.last, found.count == names.count else {
            let missing = names.filter { name in !revisions.contains { $0.name == name } }
            return .failure(
                ForecastFailure(.revisionMissing, "there is no revision \(missing.joined(separator: " and no "))"))
        }
        let count = update.plan.hosts.count
        guard count <= hostLimit else {
            let advice = "`corbel plan \(cluster.name) -n \(cluster.namespace) --rehearse` has no limit"
            return .failure(
                ForecastFailure(.tooManyHosts, "\(count) hosts exceed the limit of \(hostLimit): \(advice)"))
        }
        return .success(
            ProposedChange(
                of: update, cluster: cluster, from: from, to: to, revisions: revisions, history: history))
    }

    /// Returns the JSON patch (RFC 6902) that sets `spec.forecast`. It tests the UID, so that it cannot apply to a
    /// recreated update of the same name.
    ///
    /// - Parameter content: The check of the update's content, which is recorded even if the rehearsal was refused.
    static func patch(_ outcome: RehearsalOutcome, for update: ClusterUpdate, content: ContentCheck? = nil) -> JSONValue
    {
        let forecast: ForecastRecord
        switch outcome {
        case .forecast(let json): forecast = ForecastRecord(json: json)
        case .refused(let failure):
            forecast = ForecastRecord { record in
                record.toRevision = update.toRevision
                record.refusal = failure.finding
                record.contentCheck = content
            }
        }
        return [
            ["op": "test", "path": "/metadata/uid", "value": .string(update.uid)],
            ["op": "add", "path": "/spec/forecast", "value": forecast.json],
        ]
    }
}

extension ClusterUpdate {
    /// Whether the update awaits approval and has no forecast for its target revision.
    var needsForecast: Bool {
        awaitsRehearsal && canUseForecast
    }

    /// Whether a forecast may still be useful. After an approval, it can still be compared with what happened.
    var canUseForecast: Bool {
        !isDeleting && !self.isAborted && self.phase != .superseded && self.phase != .aborted
            // A write would make a restored update look newer than the site's copy, which is about to replace it.
            && !isRestored
    }
}
