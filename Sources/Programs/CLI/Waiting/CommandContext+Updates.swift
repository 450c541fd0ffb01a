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
        // A finished update stays as it is, and the caller may have added its archived parts.
        func current() async throws -> ClusterUpdate { update.isFinal ? update : try await selection.find(update.name) }
        guard !waiting.doesNotWait else {
            show(try await current(), outcome: nil, options)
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
        let last = try await current()
        show(last, outcome: outcome, options)
        if goal.isMet(by: outcome) { return 0 }
        throw Self.failure(outcome, last)
    }

    /// Follows the steps of an upgrade, and returns the last one once it is approved, or else the one that has stopped.
    func lastStep(
        from first: ClusterUpdate, _ client: KubeClient, _ waiting: WaitOptions
    ) async throws -> ClusterUpdate {
        let progress = progress
        let waiter = ObjectWaiter(
            client: client, time: time, progress: progress, timeout: waiting.limit, awaited: "finished its step")
        var update = first
        while update.plan.steps.count > 1 {
            let step = update
            let outcome = try await waiter.wait(for: step.key) { object -> RolloutOutcome? in
                guard let summary = object.map({ RolloutSummary(ClusterUpdate($0)) }) else { return .deleted }
                progress.event(summary.text)
                return summary.outcome
            }
            guard outcome == .completed else { break }
            progress.event("next step: \(step.plan.steps[1].title)")
            let key = EdgeCluster.key(namespace: step.namespace, name: step.clusterName)
            let name = try await waiter.wait(for: key) { object -> String? in
                guard let cluster = object.map({ EdgeCluster($0) }) else { return step.name }
                for wait in cluster.waits where wait.reason == .approvalBlocked { progress.event(wait.message) }
                let isBlocked = cluster.waits.contains { $0.reason == .approvalBlocked }
                let next = (isBlocked ? [] : cluster.openUpdates) + [cluster.currentRevision ?? ""]
                return next.first { ObjectName.order(ofRevision: $0) > step.order }
            }
            update = try await UpdateSelection(client: client, namespace: step.namespace).find(name)
            guard update.continues(step) else { break }
        }
        return update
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
