import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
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
    /// - Parameter removesHost: Whether the edit needs a confirmation even if there is no terminal.
    func run(
        _ question: String, removesHost: Bool = false, in context: CommandContext,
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
            try Self.requireFreeHosts(in: plan, of: edit, areRegistered: removesHost)
            guard !dryRun, plan.failures.isEmpty else {
                context.terminal.writeResult(options.output.render(plan.report, text: plan.text))
                plan.failuresBelowText.forEach(context.show)
                return plan.failures.isEmpty ? 0 : 1
            }
            context.progress.event(plan.text.trimmingLineEnd)
            try await confirm(question, isRequired: removesHost, context)
            try await edit.apply(with: connection.client)
            var report = ApplyReport()
            if !waiting.doesNotWait {
                let deadline = context.time.uptime + waiting.limit
                report.clusters = [
                    try await context.waitForCluster(edit.cluster.key, connection.client, until: deadline)
                ]
            }
            let action = edit.original == nil ? "created" : "configured"
            let text = "edgecluster.\(APIGroup.corbel)/\(edit.cluster.name) \(action)\n" + report.text
            context.terminal.writeResult(options.output.render(report.json, text: text))
            return report.hasFailed ? 1 : 0
        }
    }

    /// Runs a change of a cluster's pools.
    func run(
        _ question: String, removesHost: Bool = false, on name: String, in context: CommandContext,
        changes: ([HostPool]) throws -> [PoolChange]
    ) async throws -> Int32 {
        try await run(question, removesHost: removesHost, in: context) { connection in
            let project = connection.namespace
            guard let cluster = try await connection.client.find(EdgeCluster.self, namespace: project, name: name)
            else {
                throw UserFacingError.noCluster(name, in: project)
            }
            var edit = ClusterEdit(changing: cluster)
            edit.cluster.pools = try changes(cluster.pools).reduce(cluster.pools) { try $1.applied(to: $0) }
            return edit
        }
    }

    /// Refuses a new host that belongs to another cluster. A host may be added before it has registered, unless it
    /// takes another's place.
    private static func requireFreeHosts(in plan: ChangePlan, of edit: ClusterEdit, areRegistered: Bool) throws {
        let known = edit.original?.pools.flatMap { $0.hosts + $0.spares } ?? []
        let findings = (plan.report["clusters"]?.arrayValue ?? []).flatMap { $0["findings"]?.arrayValue ?? [] }
        let problems = findings.map(Finding.init).filter { finding in
            (finding.reason == .hostInUse || areRegistered && finding.reason == .hostNotRegistered)
                && !known.contains(finding.host ?? "")
        }
        guard problems.isEmpty else {
            throw UserFacingError(
                "nothing was changed", problems: problems.map { $0.message },
                hint: "name a host that `corbel host list` shows without a cluster")
        }
    }

    private func confirm(_ question: String, isRequired: Bool, _ context: CommandContext) async throws {
        if yes || !isRequired && !context.terminal.isInteractive { return }
        guard context.terminal.isInteractive else {
            throw UserFacingError(
                "nothing was changed: there is no terminal on which to ask for confirmation", hint: "pass --yes")
        }
        guard try await context.confirm(question) else { throw UserFacingError("nothing was changed") }
    }
}
