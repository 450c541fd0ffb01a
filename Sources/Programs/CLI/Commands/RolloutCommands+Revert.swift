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
            abstract: "Revert the latest change to a cluster, in one step.",
            discussion: """
                The command shows the plan of the way back. Your confirmation then aborts an update in progress, \
                restores what the cluster had before, and approves the revert. A change that has not started is only \
                cancelled. Without a terminal, the command needs --yes.

                An edit of a profile stays out of the cluster's later updates too, until \
                `corbel cluster upgrade --include-reverted` asks for it. A revert never downgrades Kubernetes to an \
                earlier minor version. A revert is a change too: reverting again undoes it.

                  corbel rollout revert site --dry-run
                  corbel rollout revert site
                """)

        @OptionGroup var target: Target

        @Flag(help: "Do not ask for confirmation.")
        var yes = false

        @Flag(help: "Only show the plan.")
        var dryRun = false

        @Flag(help: "Also approve the downtime in the plan.")
        var downtime = false

        @Flag(help: "Also let the revert take hosts down outside the cluster's maintenance windows.")
        var outsideWindows = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(target.options) { connection in
                let client = connection.client
                let revert = try await connection.planning.revert(of: target.name, in: connection.namespace)
                let text = revert.plan.text + "\n" + revert.consequences.joined(separator: "\n") + "\n"
                if dryRun { return show(text, of: revert, context) }
                context.progress.event(text.trimmingLineEnd)
                if !downtime, revert.needsUpdate, let text = revert.plan.record.downtime {
                    throw UserFacingError(
                        "the revert causes downtime: \(text); nothing was changed",
                        hint: "to approve that too, pass --downtime")
                }
                if !yes {
                    try await context.requireConfirmation("Revert \(revert.clusterKey.name)?")
                    try await connection.planning.revert(of: target.name, in: connection.namespace)
                        .require(terms: revert.terms)
                }
                try await revert.apply(allowingDowntime: downtime, ignoringWindows: outsideWindows, with: client)
                if target.waiting.doesNotWait {
                    return show("reverted \(revert.clusterKey.name)\n", of: revert, context)
                }
                guard let update = try await waitForUpdate(revert, client, context) else {
                    return show("the change was cancelled before it started\n", of: revert, context)
                }
                return try await context.follow(update, to: .completion, client, target.options, target.waiting)
            }
        }

        /// Returns the update that the hub creates for the spec; `nil` if there is nothing to update.
        private func waitForUpdate(
            _ revert: RevertPlan, _ client: KubeClient, _ context: CommandContext
        ) async throws -> ClusterUpdate? {
            let revision = revert.plan.record.toRevision
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: context.progress, timeout: target.waiting.limit,
                awaited: "accepted the revision \(revision)")
            let exists = try await waiter.wait(for: revert.clusterKey) { object -> Bool? in
                guard let object else { throw UserFacingError("cluster \(revert.clusterKey.name) was deleted") }
                let cluster = EdgeCluster(object)
                let summary = EdgeClusterSummary(cluster)
                context.progress.event(summary.text)
                if cluster.observedGeneration >= cluster.generation, let problem = summary.validationError {
                    throw UserFacingError("the previous spec was rejected: \(problem)")
                }
                guard cluster.latestRevision == revision else { return nil }
                if cluster.openUpdates.contains(revision) || cluster.currentRevision == revision { return true }
                // The abort may have reached the site before the update has changed anything.
                return !revert.needsUpdate || cluster.isTrue(.upToDate) ? false : nil
            }
            return exists ? ClusterUpdate(try await client.get(revert.plan.updateKey)) : nil
        }

        private func show(_ text: String, of revert: RevertPlan, _ context: CommandContext) -> Int32 {
            var json: JSONValue = ["plan": revert.plan.record.json]
            if revert.needsUpdate, !dryRun { json["update"] = .string(revert.plan.updateKey.name) }
            context.terminal.writeResult(target.options.output.render(json, text: text))
            return 0
        }
    }
}
