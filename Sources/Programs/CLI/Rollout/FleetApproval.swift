import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient

/// Approves the updates of many clusters in waves. ``FleetRollout`` makes the decisions.
struct FleetApproval {
    /// How often the clusters are polled.
    private static let interval = Duration.seconds(15)

    let command: Approve
    let waves: RolloutWaves
    let context: CommandContext
    let connection: Connection

    private var soak: Duration { command.soak?.duration ?? .seconds(1800) }
    private var timeout: Duration { command.waiting.limit }

    /// Approves one wave after the other, prints the state of all clusters, and returns the exit code.
    ///
    /// - Throws: ``UserFacingError`` if the rollout stops, takes too long or has not reached every cluster.
    func run() async throws -> Int32 {
        let selection = FleetSelection(
            client: connection.client, namespace: command.allNamespaces ? nil : connection.namespace,
            names: command.names, selector: command.selector ?? "")
        var members = try await selection.members()
        try await approver.review(&members) { context.progress.status("… checking \($0.name)") }
        context.progress.end()
        var rollout = FleetRollout(of: members, in: waves, soak: soak, now: context.time.now)
        if case .stop = rollout.step { return try finish(rollout) }
        try await confirm(rollout)
        var deadline = context.time.uptime + timeout + soak
        while true {
            do {
                members = try await selection.members(after: members)
                rollout = FleetRollout(of: members, in: waves, soak: soak, after: rollout, now: context.time.now)
                switch rollout.step {
                case .approve(let wave):
                    try await approver.approve(wave, in: &members, progress: context.progress.event)
                    deadline = context.time.uptime + timeout + soak
                case .wait where !command.waiting.doesNotWait && context.time.uptime < deadline:
                    context.progress.event(report(rollout).summary)
                    try await context.time.sleep(for: Self.interval)
                case .wait, .stop, .finished: return try finish(rollout)
                }
            } catch let error as StatusError where error.isTransient && context.time.uptime < deadline {
                context.progress.event("the server is unavailable; retrying: \(error.message)")
                try await context.time.sleep(for: Self.interval)
            }
        }
    }

    private func report(_ rollout: FleetRollout) -> FleetReport {
        FleetReport(rollout: rollout, showsNamespaces: command.allNamespaces)
    }

    private var approver: WaveApprover {
        let approval = Approval(
            by: connection.user, time: context.time.now, allowsDowntime: command.downtime,
            ignoresWindows: command.outsideWindows, ignoresSystemPods: command.ignoreSystemPods)
        return WaveApprover(approval, client: connection.client, images: connection.images, time: context.time)
    }

    private func confirm(_ rollout: FleetRollout) async throws {
        for line in report(rollout).preview { context.progress.event(line) }
        guard !rollout.waves.isEmpty, !command.yes, context.terminal.isInteractive else { return }
        guard try await context.confirm("Approve these updates, one wave after the other?") else {
            throw UserFacingError("no update was approved; nothing was changed")
        }
    }

    private func finish(_ rollout: FleetRollout) throws -> Int32 {
        let report = report(rollout)
        context.terminal.writeResult(command.options.output.render(report.json, text: report.text))
        if let failure = report.failure { throw failure }
        if case .wait = rollout.step, !command.waiting.doesNotWait { throw report.timeoutError(after: timeout + soak) }
        return 0
    }
}
