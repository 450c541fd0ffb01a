import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient

extension CommandContext {
    /// Follows an update until it has finished or is waiting for a user, prints its state, and returns the exit code.
    func follow(
        _ update: ClusterUpdate, to goal: RolloutGoal, _ client: KubeClient, _ options: GlobalOptions,
        _ waiting: WaitOptions
    ) async throws -> Int32 {
        try await warnIfSiteIsUnreachable(for: update, client)
        let selection = UpdateSelection(client: client, namespace: update.namespace)
        guard !waiting.doesNotWait else {
            show(try await selection.find(update.name), outcome: nil, options)
            return 0
        }
        let progress = progress
        // `--watch` has no default timeout: the next maintenance window may be days away.
        let timeout = goal == .end ? waiting.timeout?.duration : waiting.limit
        let waiter = ObjectWaiter(
            client: client, time: time, progress: progress, timeout: timeout, awaited: goal.milestone)
        let outcome = try await waiter.wait(for: update.key) { object in
            guard let object else { return RolloutOutcome.deleted }
            let summary = RolloutSummary(ClusterUpdate(object))
            // The report below says how it ended.
            if let outcome = summary.outcome, goal.stopsWaiting(at: outcome) { return outcome }
            progress.event(summary.text)
            return nil
        }
        guard outcome != .deleted else { throw UserFacingError("\(update.name) was deleted") }
        let last = try await selection.find(update.name)
        show(last, outcome: outcome, options)
        if goal.isMet(by: outcome) { return 0 }
        throw Self.failure(outcome, last)
    }

    /// Warns if the update's site is unreachable, because an approval, pause or abort then takes effect later.
    private func warnIfSiteIsUnreachable(for update: ClusterUpdate, _ client: KubeClient) async throws {
        guard !update.isFinal else { return }
        do {
            let name = update.clusterName
            let cluster = try await client.find(EdgeCluster.self, namespace: update.namespace, name: name)
            guard let cluster, cluster.isSiteUnreachable else { return }
            progress.event("the site of \(name) is unreachable; the update is synchronized when it reconnects")
        } catch is StatusError {
            // Not every user may read clusters, and the command works without this warning.
        }
    }

    private func show(_ update: ClusterUpdate, outcome: RolloutOutcome?, _ options: GlobalOptions) {
        let report = RolloutReport(update: update, now: time.now)
        var json = report.json
        json["outcome"] = outcome.map { .string($0.name) }
        terminal.writeResult(options.output.render(json, text: report.text))
    }

    static func failure(_ outcome: RolloutOutcome, _ update: ClusterUpdate) -> UserFacingError {
        switch outcome {
        case .halted(let message):
            UserFacingError(
                "\(update.name) has halted: \(message)",
                hint: update.haltRemedy
                    ?? "run `corbel explain \(update.name) -n \(update.namespace)` to see how to continue")
        case .superseded:
            UserFacingError(
                "\(update.name) was superseded: the spec has changed",
                hint:
                    "run `corbel rollout status \(update.clusterName) -n \(update.namespace)` to see the update that "
                    + "replaced it")
        case .aborted: .aborted(update)
        default:
            UserFacingError("\(update.name) ended with outcome \(outcome.name)")
        }
    }
}
