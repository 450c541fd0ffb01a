import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient
import Revisions

/// The options of the commands that take hosts down.
struct DisruptionOptions: ParsableArguments, Sendable {
    @Flag(help: "Show the plan, and change nothing.")
    var dryRun = false

    @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
    var yes = false

    @Flag(name: .customLong("no-wait"), help: "Return as soon as the request is stored.")
    var doesNotWait = false

    @Option(
        help: ArgumentHelp("How long to wait, such as 90s or 2h. (default: 1h)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var timeout = DurationArgument(DisruptionRequest.usualLifetime)

    func validate() throws {
        guard HostCommandOptions.timeouts.contains(timeout.duration) else {
            throw ValidationError("--timeout: \(timeout) is not between 1s and 30d")
        }
    }

    /// Shows and returns the plans of those hosts that are members of a cluster. In a dry run, they are the result.
    func showPlans(
        of hosts: [EdgeHost], _ output: OutputFormat, _ connection: Connection, _ context: CommandContext
    ) async throws -> [DisruptionPlan] {
        var plans: [DisruptionPlan] = []
        for host in hosts where !plans.contains(where: { $0.host == host.name }) {
            let plan = try await connection.client.disruptionPlan(
                of: host, after: plans.map(\.host), planning: connection.planning, now: context.time.now)
            if let plan { plans.append(plan) }
        }
        let text = plans.map { "Host \($0.host):\n" + $0.lines.map { "    \($0)\n" }.joined() }.joined()
        context.progress.end()
        if dryRun {
            let shown = text.isEmpty ? "No running cluster that you may read is affected.\n" : text
            context.terminal.writeResult(output.render(.array(plans.map(\.json)), text: shown))
        } else {
            context.terminal.writeProgress(text)
        }
        return plans
    }

    /// Asks a user at a terminal.
    func confirm(_ question: String, _ context: CommandContext) async throws {
        guard !yes, context.terminal.isInteractive, try await !context.confirm(question) else { return }
        throw UserFacingError("nothing was changed")
    }

    /// Shows the progress of a host's requests, until `isDone` returns `true` for them and their cluster.
    func follow(
        _ host: EdgeHost, toHave goal: String, _ connection: Connection, _ context: CommandContext,
        until isDone: @escaping @Sendable ([DisruptionRequest], EdgeCluster) -> Bool
    ) async throws {
        let key = EdgeCluster.key(namespace: host.namespace, name: host.consumerCluster ?? "")
        let waiter = ObjectWaiter(
            client: connection.client, time: context.time, progress: context.progress, timeout: timeout.duration,
            awaited: goal, subject: host.name)
        _ = try await waiter.wait(for: key) { object -> Bool? in
            guard let cluster = object.map({ EdgeCluster($0) }) else {
                throw UserFacingError("\(key.name) was deleted")
            }
            let requests = cluster.disruptions.filter { $0.host == host.name }
            if let last = requests.last { context.progress.event(last.summary) }
            return isDone(requests, cluster) ? true : nil
        }
    }
}
