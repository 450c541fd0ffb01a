import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Reports
import ResourceClient
import Revisions

extension RolloutCommands {
    /// `corbel rollout revert`.
    struct Revert: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Undo the latest change to a cluster, or return to what it ran before its last update.",
            discussion: """
                Restores the profiles and variables that the cluster had before the latest update. A change that has \
                not begun is cancelled. If hosts have already changed, they return to the previous revision through \
                another update, which requires approval like any other. A revert never downgrades Kubernetes to an \
                earlier minor version than a host already runs. Without --yes or --approve, the command shows what \
                would happen and changes nothing. A revert is a change too: another one undoes it.

                  corbel rollout revert site
                  corbel rollout revert site --yes        # restores the previous intent
                  corbel rollout revert site --approve    # and approves the resulting update
                """)

        @OptionGroup var target: Target

        @Flag(help: "Restore the previous profiles and variables.")
        var yes = false

        @Flag(help: "Restore them, and approve the resulting update.")
        var approve = false

        @Flag(help: "Also approve the downtime that the update names.")
        var downtime = false

        func validate() throws {
            guard approve || !downtime else { throw ValidationError("--downtime: requires --approve") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(target.options) { connection in
                let client = connection.client
                let reversion = try await reversion(client, namespace: connection.namespace)
                let plan = try reversion.plan()
                guard yes || approve else { return preview(plan, context) }
                context.progress.event(plan.text.trimmingLineEnd)
                // Once the intent is written, repeating the command would undo the revert.
                if approve, !downtime, reversion.needsUpdate(plan), let text = plan.plan.downtime {
                    throw CommandFailure(
                        "the update back causes downtime: \(text); nothing was changed",
                        hint: "to approve that too, pass --downtime")
                }
                _ = try await client.amendIntent(of: reversion.basis.cluster.key, by: "corbel-revert") { _ in
                    reversion.patch
                }
                // The update to approve exists within moments.
                guard approve || !target.waiting.doesNotWait else { return show(plan, .noted, context) }
                guard let update = try await updateBack(reversion, plan, client, context) else {
                    return show(plan, .takenBack, context)
                }
                guard approve else { return show(plan, .proposed(update.name), context) }
                try Self.check(update, against: plan.plan)
                let approval = Approval(by: connection.user, time: context.time.now, allowsDowntime: downtime)
                _ = try await client.approve(update, approval)
                return try await context.follow(update, to: .completion, client, target.options, target.waiting)
            }
        }

        private func reversion(_ client: KubeClient, namespace: String) async throws -> Reversion {
            let selection = UpdateSelection(client: client, namespace: namespace)
            let found = try await selection.find(target.name)
            let survey = try await PlanSurvey(client, namespaces: [namespace], applied: [])
            guard let cluster = survey.clusters.first(where: { $0.name == found.clusterName }) else {
                throw CommandFailure("the cluster \(found.clusterName) no longer exists")
            }
            let updates = found.name == target.name ? [found] : try await selection.ofCluster(cluster.name)
            let subject = try Reversion.subject(among: updates, of: cluster)
            return try Reversion(
                of: subject, try await survey.basis(of: cluster, withRevisions: [subject.fromRevision]))
        }

        /// Returns the update that the hub creates for the intent; `nil` if there is nothing to update.
        private func updateBack(
            _ reversion: Reversion, _ plan: ClusterPlan, _ client: KubeClient, _ context: CommandContext
        ) async throws -> ClusterUpdate? {
            let (progress, revision) = (context.progress, plan.revision.name)
            let following = Following(
                client: client, time: context.time, progress: progress, timeout: target.waiting.limit,
                awaited: "accepted the revision \(revision)")
            progress.event("waiting for the hub to accept the revision \(revision)")
            _ = try await following.until(reversion.basis.cluster.key) { object -> Bool? in
                guard let object else { throw CommandFailure("the cluster \(plan.plan.clusterName) was deleted") }
                let cluster = EdgeCluster(json: object.json)
                let judgement = ClusterJudgement(cluster)
                progress.event(judgement.summary)
                if cluster.observedGeneration >= cluster.generation, let refusal = judgement.refusal {
                    throw CommandFailure("the previous intent was refused: \(refusal)")
                }
                return cluster.latestRevision == revision ? true : nil
            }
            guard reversion.needsUpdate(plan) else { return nil }
            let key = ClusterUpdate.key(namespace: plan.namespace, name: revision)
            return try await following.until(key) { $0.map { ClusterUpdate(json: $0.json) } }
        }

        /// Checks that the plan that the user has seen covers every host of the update, and what it runs.
        ///
        /// - Throws: ``CommandFailure`` if the cluster has changed in the meantime.
        private static func check(_ update: ClusterUpdate, against plan: UpdatePlan) throws {
            let shown = Set(plan.hosts.map { [$0.host.name, $0.from] })
            let unseen = update.plannedHosts.filter { !shown.contains([$0.host.name, $0.from]) }
            guard !unseen.isEmpty else { return }
            let names = unseen.map(\.host.name).joined(separator: ", ")
            // Repeating the command would undo the revert.
            throw CommandFailure(
                "the previous intent is restored, but the update \(update.name) is not approved: what it does to "
                    + "\(names) was not in the plan that was shown",
                hint: "review and approve it with `corbel approve \(update.name) -n \(update.namespace)`")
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

        /// The result of writing the intent.
        private enum Standing {
            case noted, takenBack
            case proposed(String)
        }

        private func show(_ plan: ClusterPlan, _ standing: Standing, _ context: CommandContext) -> Int32 {
            let cluster = plan.plan.clusterName
            var json: JSONValue = ["plan": plan.json]
            let text: String
            switch standing {
            case .noted:
                text =
                    "restored the previous intent of \(cluster)\n    corbel explain \(cluster) -n \(plan.namespace)\n"
            case .takenBack: text = "the change to \(cluster) was cancelled before it began\n"
            case .proposed(let update):
                json["update"] = .string(update)
                text =
                    "the update back to what \(cluster) ran before is waiting for approval\n"
                    + "    corbel approve \(update) -n \(plan.namespace)\n"
            }
            context.terminal.writeResult(target.options.output.render(json, text: text))
            return 0
        }
    }
}
