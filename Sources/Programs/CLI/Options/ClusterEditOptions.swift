import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient
import YAML

/// The options and the steps of the commands that create or change a cluster without YAML.
struct ClusterEditOptions: ParsableArguments, Sendable {
    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Flag(name: .customLong("print"), help: "Print the cluster as YAML for `corbel apply`, and change nothing.")
    var prints = false

    @Flag(help: "Only show the plan.")
    var dryRun = false

    @Flag(help: "Do not ask for confirmation.")
    var yes = false

    func validate() throws {
        guard !(prints && dryRun) else { throw ValidationError("--print: cannot be combined with --dry-run") }
    }

    /// Shows the plan of an edit, has it confirmed, makes the edit, and waits until the cluster is healthy.
    ///
    /// If the edit causes an update, the confirmation approves that update too.
    ///
    /// - Parameters:
    ///   - removes: Whether the edit removes something, and so needs a confirmation even if there is no terminal.
    ///   - awaitsHosts: Whether the edit may name hosts that have not registered yet.
    func run(
        _ question: String, removes: Bool = false, awaitsHosts: Bool = false, in context: CommandContext,
        prepare: (Connection) async throws -> ClusterEdit
    ) async throws -> Int32 {
        try await context.connected(options) { connection in
            let edit = try await prepare(connection)
            if prints {
                let json = edit.objects[0].json
                context.terminal.writeResult(options.output.render(json, text: json.yamlText))
            }
            let plan = try await connection.planning.plan(edit)
            if prints {
                plan.failures.forEach(context.show)
                return plan.failures.isEmpty ? 0 : 1
            }
            try Self.requireFreeHosts(in: plan, of: edit, areRegistered: !awaitsHosts, suggestsWaiting: !removes)
            guard !dryRun, plan.failures.isEmpty else {
                context.terminal.writeResult(options.output.render(plan.report, text: plan.text))
                plan.failuresBelowText.forEach(context.show)
                return plan.failures.isEmpty ? 0 : 1
            }
            context.progress.event(plan.text.trimmingLineEnd)
            try await confirm(question, isRequired: removes, context)
            try await edit.apply(with: connection.client)
            var report = ApplyReport()
            let deadline = context.time.uptime + waiting.limit
            // Machines may take days to arrive.
            let isEarly = awaitsHosts || (edit.original?.phase ?? .pending) == .pending
            let absent = Self.findings(in: plan).filter { isEarly && $0.reason == .hostNotRegistered }.compactMap(
                \.host)
            if !absent.isEmpty {
                context.progress.event(
                    "the cluster continues when these hosts register: \(absent.joined(separator: ", "))")
            } else if !waiting.doesNotWait {
                let result = try await context.waitForCluster(edit.cluster.key, connection.client, until: deadline)
                // Nobody has looked at the plan, so it must not include a change that was waiting for approval.
                let isOwn = yes || context.terminal.isInteractive || edit.original?.runsDesiredRevision == true
                if isOwn, edit.hasChanges,
                    let update = try await Self.update(awaitedIn: result, of: edit, plan, connection.client)
                {
                    let approval = Approval(by: connection.user, time: context.time.now, allowsDowntime: false)
                    try await context.approve(planned: update, approval, connection.client, timeout: waiting.limit)
                    return try await context.follow(update, to: .completion, connection.client, options, waiting)
                }
                report.clusters = [result]
            } else if let original = edit.original, original.pools == edit.cluster.pools, edit.hasChanges {
                context.progress.event("with --no-wait, the update still needs `corbel approve \(original.name)`")
            }
            let action = edit.original == nil ? "created" : "configured"
            let text = "edgecluster.\(APIGroup.corbel)/\(edit.cluster.name) \(action)\n" + report.text
            context.terminal.writeResult(options.output.render(report.json, text: text))
            return report.hasFailed ? 1 : 0
        }
    }

    /// Runs a change of an existing cluster.
    func run(
        _ question: String, removes: Bool = false, awaitsHosts: Bool = false, on name: String,
        in context: CommandContext, change: (inout EdgeCluster, KubeClient) async throws -> Void
    ) async throws -> Int32 {
        try await run(question, removes: removes, awaitsHosts: awaitsHosts, in: context) { connection in
            var edit = ClusterEdit(
                changing: try await connection.client.existingCluster(name, in: connection.namespace))
            try await change(&edit.cluster, connection.client)
            return edit
        }
    }

    /// Returns the update that a change of profiles has caused, if it leads to the revision that the user has seen.
    /// Downtime needs `corbel approve --downtime`.
    private static func update(
        awaitedIn result: ClusterResult, of edit: ClusterEdit, _ plan: ChangePlan, _ client: KubeClient
    ) async throws -> ClusterUpdate? {
        guard let name = result.pendingUpdate, edit.original?.pools == edit.cluster.pools,
            let update = try await client.find(ClusterUpdate.self, namespace: edit.cluster.namespace, name: name),
            let shown = plan.report["clusters"]?.arrayValue?.first.map({ PlanRecord(json: $0) })
        else { return nil }
        let isShown = update.toRevision == shown.toRevision && update.plan.fromRevision == shown.fromRevision
        return isShown && update.plan.downtime == nil ? update : nil
    }

    private static func findings(in plan: ChangePlan) -> [Finding] {
        (plan.report["clusters"]?.arrayValue ?? []).flatMap { $0["findings"]?.arrayValue ?? [] }.map(Finding.init)
    }

    /// Refuses a new host that belongs to another cluster, or that has not registered: its name may be misspelt.
    private static func requireFreeHosts(
        in plan: ChangePlan, of edit: ClusterEdit, areRegistered: Bool, suggestsWaiting: Bool
    ) throws {
        let known = edit.original?.pools.flatMap { $0.hosts + $0.spares } ?? []
        let problems = findings(in: plan).filter { finding in
            (finding.reason == .hostInUse || areRegistered && finding.reason == .hostNotRegistered)
                && !known.contains(finding.host ?? "")
        }
        guard problems.isEmpty else {
            throw UserFacingError(
                "nothing was changed", problems: problems.map { $0.message },
                hint: "name a host that `corbel host list` shows without a cluster"
                    + (suggestsWaiting && problems.contains { $0.reason == .hostNotRegistered }
                        ? "; for a machine that will register later, pass --allow-unregistered" : ""))
        }
    }

    private func confirm(_ question: String, isRequired: Bool, _ context: CommandContext) async throws {
        if yes || !isRequired && !context.terminal.isInteractive { return }
        try await context.requireConfirmation(question)
    }
}

extension CommandContext {
    /// - Throws: `UserFacingError` unless there is a terminal, and its user agrees.
    func requireConfirmation(_ question: String) async throws {
        guard terminal.isInteractive else {
            throw UserFacingError(
                "nothing was changed: there is no terminal on which to ask for confirmation", hint: "pass --yes")
        }
        guard try await confirm(question) else { throw UserFacingError("nothing was changed") }
    }
}

/// The option of the commands that put hosts into a cluster.
struct NewHostOptions: ParsableArguments, Sendable {
    @Flag(
        help: """
            Also accept hosts that have not registered yet. They join by themselves if their token is for them, as \
            with `corbel installer download --cluster`.
            """)
    var allowUnregistered = false
}
