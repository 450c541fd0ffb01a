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

        @Flag(help: "Restore them, and approve the resulting update without waiting for its rehearsal.")
        var approve = false

        @Flag(help: "Also approve the downtime in the plan.")
        var downtime = false

        func validate() throws {
            guard approve || !downtime else { throw ValidationError("--downtime: requires --approve") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(target.options) { connection in
                let client = connection.client
                let revert = try await RevertRequest(
                    of: target.name, in: connection.namespace, client, planning: connection.planning)
                let plan = try await revert.plan()
                guard yes || approve else { return preview(plan, context) }
                context.progress.event(plan.text.trimmingLineEnd)
                // Once the spec is written, repeating the command would undo the revert.
                if approve, !downtime, revert.needsUpdate(plan), let text = plan.plan.downtime {
                    throw UserFacingError(
                        "the revert causes downtime: \(text); nothing was changed",
                        hint: "to approve that too, pass --downtime")
                }
                try await revert.apply(with: client)
                // --approve needs the update, so it waits for the hub even with --no-wait.
                guard approve || !target.waiting.doesNotWait else { return show(plan, .specRestored, context) }
                guard let update = try await waitForUpdate(revert, plan, client, context) else {
                    return show(plan, .cancelled, context)
                }
                guard approve else { return show(plan, .proposed(update.name), context) }
                try RevertRequest.check(update, against: plan.plan)
                var approval = Approval(by: connection.user, time: context.time.now, allowsDowntime: downtime)
                // The user has decided before there was an update to rehearse.
                approval.skipsRehearsal = true
                _ = try await client.approve(update, approval)
                return try await context.follow(update, to: .completion, client, target.options, target.waiting)
            }
        }

        /// Returns the update that the hub creates for the spec; `nil` if there is nothing to update.
        private func waitForUpdate(
            _ revert: RevertRequest, _ plan: ClusterPlan, _ client: KubeClient, _ context: CommandContext
        ) async throws -> ClusterUpdate? {
            let (progress, revision) = (context.progress, plan.revision.name)
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: progress, timeout: target.waiting.limit,
                awaited: "accepted the revision \(revision)")
            progress.event("waiting for the hub to accept the revision \(revision)")
            _ = try await waiter.wait(for: revert.clusterKey) { object -> Bool? in
                guard let object else { throw UserFacingError("cluster \(plan.plan.clusterName) was deleted") }
                let cluster = EdgeCluster(object)
                let summary = EdgeClusterSummary(cluster)
                progress.event(summary.text)
                if cluster.observedGeneration >= cluster.generation, let problem = summary.validationError {
                    throw UserFacingError("the previous spec was rejected: \(problem)")
                }
                return cluster.latestRevision == revision ? true : nil
            }
            guard revert.needsUpdate(plan) else { return nil }
            let key = ClusterUpdate.key(namespace: plan.namespace, name: revision)
            return try await waiter.wait(for: key) { $0.map { ClusterUpdate($0) } }
        }

        // MARK: Output

        private func preview(_ plan: ClusterPlan, _ context: CommandContext) -> Int32 {
            let text = """
                \(plan.text)
                Nothing was changed. To revert:
                    corbel rollout revert \(target.name) -n \(plan.namespace) --yes

                """
            context.terminal.writeResult(target.options.output.render(["plan": plan.json], text: text))
            return 0
        }

        /// The result of writing the spec.
        private enum Outcome {
            case specRestored, cancelled
            case proposed(String)
        }

        private func show(_ plan: ClusterPlan, _ outcome: Outcome, _ context: CommandContext) -> Int32 {
            let cluster = plan.plan.clusterName
            var json: JSONValue = ["plan": plan.json]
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
