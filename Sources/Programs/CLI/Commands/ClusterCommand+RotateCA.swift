import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient
import Revisions

extension ClusterCommand {
    /// `corbel cluster rotate-ca`.
    struct RotateCA: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "rotate-ca",
            abstract: "Replace a cluster's CAs, its service account key, and the key that encrypts its Secrets.",
            discussion: """
                A rotation takes three updates, and each goes host by host. In Trust, hosts accept the new keys too. \
                In Use, they switch to the new keys, and reboot so that all pods restart. In Complete, they refuse \
                the old keys, and every earlier kubeconfig stops working.

                The command shows the plan of each update and asks for confirmation. After an interruption, repeat \
                the command: it continues the rotation.

                  corbel cluster rotate-ca site --dry-run
                  corbel cluster rotate-ca site
                  corbel cluster rotate-ca site --until Use    # old kubeconfigs still work
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"), completion: .clusters)
        var name: String

        @Option(
            help: ArgumentHelp("The last step to take: Trust, Use or Complete. (default: Complete)", valueName: "step"),
            transform: { text in
                guard let step = CARotation.Step(rawValue: text) else {
                    throw ValidationError("must be Trust, Use or Complete")
                }
                return step
            })
        var until: CARotation.Step?

        @Option(
            help: ArgumentHelp("How long to wait for each update. (default: 24h)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var timeout: DurationArgument?

        @Flag(help: "Start another rotation, after one that has completed.")
        var again = false

        @Flag(help: "Only show the plan of the next step.")
        var dryRun = false

        @Flag(help: "Also approve the downtime in the plans.")
        var downtime = false

        @Flag(help: "Do not wait for the rehearsal of each step.")
        var skipRehearsal = false

        @Flag(help: "Approve every step without asking for confirmation. Required without a terminal.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let first = try await RotationRequest(
                    of: name, in: connection.namespace, until: until ?? .complete, connection.client)
                var request = first
                // The last step may have completed after an earlier command had ended.
                let isDone = first.startsAnother && !again
                while !isDone, request.reached < first.goal {
                    let plan = try await connection.planning.rotation(
                        of: name, in: connection.namespace, toward: request.goal)
                    if dryRun {
                        context.terminal.writeResult(options.output.render(["plan": plan.record.json], text: plan.text))
                        return 0
                    }
                    guard try await take(request, plan, connection, context) else { return 0 }
                    request = try await waitUntilReported(plan.record.toRevision, after: request, connection, context)
                }
                let isComplete = request.reached.step == .complete
                let hint =
                    isComplete
                    ? "Get a new kubeconfig with `corbel cluster kubeconfig \(name)`, and take a snapshot.\n"
                    : "To continue, run `corbel cluster rotate-ca \(name)`.\n"
                let more = isDone ? "To start another rotation, pass --again.\n" : ""
                let text = "\(name) has reached \(request.reached.text).\n" + hint + more
                context.terminal.writeResult(options.output.render(["caRotation": request.reached.json], text: text))
                return 0
            }
        }

        /// Returns whether the step has completed; `false` if its update waits for a maintenance window.
        private func take(
            _ request: RotationRequest, _ plan: PlanSummary, _ connection: Connection, _ context: CommandContext
        ) async throws -> Bool {
            let client = connection.client
            let key = plan.updateKey
            if try await client.find(key).map({ ClusterUpdate($0).awaitsApproval }) ?? true {
                context.progress.event(plan.text.trimmingLineEnd)
                try await confirm(request, plan, context)
                try await request.apply(with: client)
                let update = try await waiter("created \(key.name)", connection, context).wait(for: key) {
                    $0.map { ClusterUpdate($0) }
                }
                var approval = Approval(by: connection.user, time: context.time.now, allowsDowntime: downtime)
                approval.skipsRehearsal = skipRehearsal
                try await context.approve(planned: update, approval, client, timeout: timeout?.duration)
            }
            let outcome = try await waiter("completed \(key.name)", connection, context).wait(for: key) { object in
                guard let object else { throw UserFacingError("\(key.name) was deleted") }
                let summary = RolloutSummary(ClusterUpdate(object))
                context.progress.event(summary.text)
                return summary.outcome
            }
            let update = ClusterUpdate(try await client.get(key))
            guard RolloutGoal.completion.isMet(by: outcome) else { throw CommandContext.failure(outcome, update) }
            if update.phase == .completed { return true }
            context.progress.event("when the update has completed, run `corbel cluster rotate-ca \(name)` again")
            return false
        }

        private func confirm(_ request: RotationRequest, _ plan: PlanSummary, _ context: CommandContext) async throws {
            if !downtime, let text = plan.record.downtime {
                throw UserFacingError(
                    "this step causes downtime: \(text)", hint: "to approve that too, pass --downtime")
            }
            if yes { return }
            guard context.terminal.isInteractive else {
                throw UserFacingError("\(request.next.text) was not approved", hint: "to approve it, pass --yes")
            }
            guard try await context.confirm("Take \(name) to \(request.next.text)?") else {
                throw UserFacingError("\(request.next.text) was not approved; the cluster keeps working as it is")
            }
        }

        private func waitUntilReported(
            _ revision: String, after request: RotationRequest, _ connection: Connection, _ context: CommandContext
        ) async throws -> RotationRequest {
            let key = EdgeCluster.key(namespace: connection.namespace, name: name)
            return try await waiter("reported \(revision)", connection, context).wait(for: key) { object in
                guard let cluster = object.map({ EdgeCluster($0) }) else {
                    throw UserFacingError("cluster \(name) was deleted")
                }
                let next = RotationRequest(of: cluster, toward: request.goal)
                return next.reached > request.reached ? next : nil
            }
        }

        private func waiter(_ awaited: String, _ connection: Connection, _ context: CommandContext) -> ObjectWaiter {
            ObjectWaiter(
                client: connection.client, time: context.time, progress: context.progress,
                timeout: timeout?.duration ?? .seconds(86_400), awaited: awaited)
        }
    }
}
