import CorbelAPI
import Effects
import KubeClient
import Reports

/// Approves the updates of many clusters in waves. ``FleetRollout`` makes the decisions.
struct FleetApproval {
    /// How often the clusters are read while the command waits for them.
    private static let interval = Duration.seconds(15)

    let command: Approve
    let waves: RolloutWaves
    let context: CommandContext
    let connection: Connection

    private var soak: Duration { command.soak?.duration ?? .seconds(1800) }
    private var timeout: Duration { command.waiting.limit }

    /// Approves one wave after the other, prints the state of all clusters, and returns the exit code.
    ///
    /// - Throws: ``CommandFailure`` if the rollout stops, takes too long or has not reached every cluster.
    func run() async throws -> Int32 {
        let selection = FleetSelection(
            client: connection.client, namespace: command.allNamespaces ? nil : connection.namespace,
            names: command.names, selector: command.selector ?? "")
        var members = try await selection.members()
        try await review(&members)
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
                    try await approve(wave, in: &members)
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

    private func approval() -> Approval {
        Approval(
            by: connection.user, time: context.time.now, allowsDowntime: command.downtime,
            ignoresWindows: command.outsideWindows, ignoresSystemPods: command.ignoreSystemPods)
    }

    private func review(_ members: inout [FleetMember]) async throws {
        defer { context.progress.end() }
        var preflight = UpdatePreflight(connection)
        for index in members.indices where members[index].update.awaitsApproval {
            let update = members[index].update
            context.progress.status("… checking \(update.name)")
            members[index].review(for: approval(), after: try await preflight.check(update, now: context.time.now))
        }
    }

    private func confirm(_ rollout: FleetRollout) async throws {
        for line in report(rollout).preview { context.progress.event(line) }
        guard !rollout.waves.isEmpty, !command.yes, context.terminal.canAsk else { return }
        guard try await context.agrees(to: "Approve these updates, one wave after the other?") else {
            throw CommandFailure("no update was approved; nothing was changed")
        }
    }

    /// Approves as many updates as the wave has. Hours may have passed since they were shown, so each is reviewed
    /// again, and the next one takes the place of one that may not be approved any more.
    private func approve(_ wave: FleetRollout.Wave, in members: inout [FleetMember]) async throws {
        var preflight = UpdatePreflight(connection)
        var missing = wave.members.count
        for index in members.indices where missing > 0 && members[index].isPending {
            let update = members[index].update
            do {
                members[index].review(for: approval(), after: try await preflight.check(update, now: context.time.now))
                if members[index].objection == nil {
                    members[index].update = try await connection.client.approve(update, approval())
                    missing -= 1
                    context.progress.event("wave \(wave.number): approved \(update.name)")
                }
            } catch let error where Self.concernsOneUpdate(error) {
                members[index].objection = CommandFailure(diagnosing: error).message
            }
            if let objection = members[index].objection {
                context.progress.event("left out: \(update.name): \(objection)")
            }
        }
    }

    private static func concernsOneUpdate(_ error: any Error) -> Bool {
        if let error = error as? StatusError {
            return [.forbidden, .invalid, .notFound, .conflict].contains(error.reason)
        }
        return error is CommandFailure || error is Refusal
    }

    private func finish(_ rollout: FleetRollout) throws -> Int32 {
        let report = report(rollout)
        context.terminal.writeResult(command.options.output.render(report.json, text: report.text))
        if let failure = report.failure { throw failure }
        if case .wait = rollout.step, !command.waiting.doesNotWait { throw report.delay(timeout + soak) }
        return 0
    }
}
