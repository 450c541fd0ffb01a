import CorbelAPI
import KubeClient
import Planning
import Reports
import Revisions

extension CommandContext {
    /// Returns the update once it has the forecast that `approval` needs.
    func rehearsed(
        _ update: ClusterUpdate, before approval: Approval, _ client: KubeClient, timeout: Duration?
    ) async throws -> ClusterUpdate {
        guard try await client.awaitsRehearsal(of: update, approval) else { return update }
        progress.event("waiting for the hub to rehearse \(update.name); --skip-rehearsal approves without that")
        var waiter = ObjectWaiter(client: client, time: time, progress: progress, timeout: timeout)
        waiter.timeoutError = UserFacingError(
            "the hub has not rehearsed \(update.name) yet, so it was not approved",
            hint: "try `corbel approve \(update.name) -n \(update.namespace)` later, or with --skip-rehearsal")
        return try await waiter.wait(for: update.key) { object in
            guard let current = object.map({ ClusterUpdate($0) }) else {
                throw UserFacingError("\(update.name) was deleted")
            }
            return current.awaitsRehearsal && !current.isAborted ? nil : current
        }
    }

    /// Approves an update whose plan the user has accepted before there was an update to rehearse.
    ///
    /// - Throws: `UserFacingError` if the rehearsal does not complete, since the user has not accepted that.
    func approve(
        planned update: ClusterUpdate, _ approval: Approval, _ client: KubeClient, timeout: Duration?
    ) async throws {
        let update = try await rehearsed(update, before: approval, client, timeout: timeout)
        if let forecast = update.forecast, let sentence = ForecastText(update: update).sentence {
            progress.event("forecast: \(sentence)")
            guard forecast.ending == .completes || approval.skipsRehearsal else {
                throw UserFacingError(
                    "\(update.name) was not approved, because it has not completed a rehearsal",
                    hint: "to approve it nevertheless, run `corbel approve \(update.name) -n \(update.namespace)`")
            }
        }
        _ = try await client.approve(update, approval)
    }
}
