import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient
import Revisions

extension RolloutCommands {
    /// `corbel rollout revert`.
    struct Revert: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revert the latest change to a cluster.",
            discussion: """
                Restores the profiles and variables that the cluster had before the latest update. A change that has \
                not started is cancelled. If hosts have already changed, they return to the previous revision through \
                another update, which requires approval like any other. A revert never downgrades Kubernetes to an \
                earlier minor version than a host already runs. Without --yes or --approve, the command shows what \
                would happen and changes nothing. A revert is a change too: reverting again undoes it.

                  corbel rollout revert site
                  corbel rollout revert site --yes        # restores the previous spec
                  corbel rollout revert site --approve    # and approves the resulting update
                """)

        @OptionGroup var target: Target

        @Flag(help: "Restore the previous profiles and variables.")
        var yes = false

        @Flag(help: "Restore them, and approve the resulting update unless it fails in its rehearsal.")
        var approve = false

        @Flag(help: "With --approve, do not wait for the rehearsal.")
        var skipRehearsal = false

        @Flag(help: "Also approve the downtime in the plan.")
        var downtime = false

        func validate() throws {
            guard approve || !downtime else { throw ValidationError("--downtime: requires --approve") }
            guard approve || !skipRehearsal else { throw ValidationError("--skip-rehearsal: requires --approve") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(target.options) { connection in
                let client = connection.client
                let revert = try await connection.planning.revert(of: target.name, in: connection.namespace)
                let plan = revert.plan
                guard yes || approve else { return preview(plan, context) }
                context.progress.event(plan.text.trimmingLineEnd)
                // Once the spec is written, repeating the command would undo the revert.
                if approve, !downtime, revert.needsUpdate, let text = plan.record.downtime {
                    throw UserFacingError(
                        "the revert causes downtime: \(text); nothing was changed",
                        hint: "to approve that too, pass --downtime")
                }
                try await revert.apply(with: client)
                // --approve needs the update, so it waits for the hub even with --no-wait.
                guard approve || !target.waiting.doesNotWait else { return show(plan, .specRestored, context) }
                guard let update = try await waitForUpdate(revert, client, context) else {
                    return show(plan, .cancelled, context)
                }
                guard approve else { return show(plan, .proposed(update.name), context) }
                try revert.check(update)
                var approval = Approval(by: connection.user, time: context.time.now, allowsDowntime: downtime)
                approval.skipsRehearsal = skipRehearsal
                try await context.approve(planned: update, approval, client, timeout: target.waiting.limit)
                return try await context.follow(update, to: .completion, client, target.options, target.waiting)
            }
        }

        /// Returns the update that the hub creates for the spec; `nil` if there is nothing to update.
        private func waitForUpdate(
            _ revert: RevertPlan, _ client: KubeClient, _ context: CommandContext
        ) async throws -> ClusterUpdate? {
            let (progress, revision) = (context.progress, revert.plan.record.toRevision)
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: progress, timeout: target.waiting.limit,
                awaited: "accepted the revision \(revision)")
            progress.event("waiting for the hub to accept the revision \(revision)")
            _ = try await waiter.wait(for: revert.clusterKey) { object -> Bool? in
                guard let object else { throw UserFacingError("cluster \(revert.clusterKey.name) was deleted") }
                let cluster = EdgeCluster(object)
                let summary = EdgeClusterSummary(cluster)
                progress.event(summary.text)
                if cluster.observedGeneration >= cluster.generation, let problem = summary.validationError {
                    throw UserFacingError("the previous spec was rejected: \(problem)")
                }
                return cluster.latestRevision == revision ? true : nil
            }
            guard revert.needsUpdate else { return nil }
            return try await waiter.wait(for: revert.plan.updateKey) { $0.map { ClusterUpdate($0) } }
        }

        // MARK: Output

        private func preview(_ plan: PlanSummary, _ context: CommandContext) -> Int32 {
            let text = """
                \(plan.text)
                Nothing was changed. To revert:
                    corbel rollout revert \(target.name) -n \(plan.namespace) --yes

                """
            context.terminal.writeResult(target.options.output.render(["plan": plan.record.json], text: text))
            return 0
        }

        /// The result of writing the spec.
        private enum Outcome {
            case specRestored, cancelled
            case proposed(String)
        }

        private func show(_ plan: PlanSummary, _ outcome: Outcome, _ context: CommandContext) -> Int32 {
            let cluster = plan.clusterName
            var json: JSONValue = ["plan": plan.record.json]
            let text: String
            switch outcome {
            case .specRestored:
                text =
                    "restored the previous spec of \(cluster)\n    corbel explain \(cluster) -n \(plan.namespace)\n"
            case .cancelled: text = "the change to \(cluster) was cancelled before it started\n"
            case .proposed(let update):
                json["update"] = .string(update)
                text =
                    "the update that reverts \(cluster) is waiting for approval\n"
                    + "    corbel approve \(update) -n \(plan.namespace)\n"
            }
            context.terminal.writeResult(target.options.output.render(json, text: text))
            return 0
        }
    }
}
