import CorbelAPI
import Effects
import KubeClient
import Reports
import ResourceClient

extension CommandContext {
    /// Follows an update until it has finished or come to rest, prints its state, and returns the exit code.
    func follow(
        _ update: ClusterUpdate, to goal: RolloutGoal, _ client: KubeClient, _ options: GlobalOptions,
        _ waiting: WaitOptions
    ) async throws -> Int32 {
        try await tellOfSilence(around: update, client)
        let selection = UpdateSelection(client: client, namespace: update.namespace)
        guard !waiting.doesNotWait else {
            show(try await selection.find(update.name), outcome: nil, options)
            return 0
        }
        let progress = progress
        // A watch has no limit of its own: the next maintenance window may be days away.
        let timeout = goal == .end ? waiting.timeout?.duration : waiting.limit
        let following = Following(
            client: client, time: time, progress: progress, timeout: timeout, awaited: goal.milestone)
        let outcome = try await following.until(update.key) { object in
            guard let object else { return RolloutOutcome.deleted }
            let judgement = RolloutJudgement(ClusterUpdate(json: object.json))
            // The report below says how it ended.
            if let outcome = judgement.outcome, goal.isEnd(outcome) { return outcome }
            progress.event(judgement.summary)
            return nil
        }
        guard outcome != .deleted else { throw CommandFailure("the update \(update.name) was deleted") }
        let last = try await selection.find(update.name)
        show(last, outcome: outcome, options)
        if goal.isMet(by: outcome) { return 0 }
        throw Self.failure(outcome, last)
    }

    /// Reports if the site of an update is unreachable: whatever the user has decided takes effect later.
    private func tellOfSilence(around update: ClusterUpdate, _ client: KubeClient) async throws {
        guard !update.isFinal else { return }
        do {
            let name = update.clusterName
            let cluster = try await client.find(EdgeCluster.self, namespace: update.namespace, name: name)
            guard let cluster, SiteContact(cluster, hosts: []).isSilent else { return }
            progress.event(
                "the site of \(name) is unreachable: it receives decisions about the update, and reports its progress, "
                    + "once it is reachable again")
        } catch is StatusError {
            // Not every user may read clusters, and the command works without this remark.
        }
    }

    private func show(_ update: ClusterUpdate, outcome: RolloutOutcome?, _ options: GlobalOptions) {
        let report = RolloutReport(update: update, now: time.now)
        var json = report.json
        json["outcome"] = outcome.map { .string($0.word) }
        terminal.writeResult(options.output.render(json, text: report.text))
    }

    private static func failure(_ outcome: RolloutOutcome, _ update: ClusterUpdate) -> CommandFailure {
        switch outcome {
        case .halted(let message):
            CommandFailure(
                "the update \(update.name) has halted: \(message)",
                hint: update.haltRemedy
                    ?? "run `corbel explain \(update.name) -n \(update.namespace)` to see how to continue")
        case .superseded:
            CommandFailure(
                "the update \(update.name) was superseded: the intent has changed since",
                hint:
                    "run `corbel rollout status \(update.clusterName) -n \(update.namespace)` to see the update that "
                    + "replaced it")
        case .aborted: .aborted(update)
        default:
            CommandFailure("the update \(update.name) had another outcome: \(outcome.word)")
        }
    }
}
