import ArgumentParser
import CorbelAPI
import Effects
import Planning
import Reports
import Revisions
import SimulationRunner
import Simulator

/// `corbel plan`.
struct Plan: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Show what an apply would do, layer by layer and host by host, without changing anything.",
        discussion: """
            Every change is shown with its impact and the rule that determines it. Without -f, the plan shows pending \
            changes: those that have been applied, but await approval or are not complete. A saved plan can be \
            applied exactly as shown; it is rejected if an object that it depends on has changed.

            With --rehearse, the change runs on a simulated cluster, with the same controllers and agent code as in \
            production. The forecast shows when each host is disrupted and for how long, and what would happen if a \
            host did not come back, the new OS image did not boot, or the registry or the link were down.

            Exit codes: 0 for no changes, 1 for failure, 2 for changes. If some clusters cannot be planned or \
            rehearsed, or their API server would refuse an object, the command shows all other results and exits \
            with 1.

              corbel plan
              corbel plan -f profiles/infrastructure.yaml
              corbel plan site -f site.yaml --out plan.json
              corbel apply --plan plan.json
              corbel plan site -f site.yaml --rehearse
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The cluster. (default: every cluster that the change affects)", completion: .clusters)
    var cluster: String?

    @Option(
        name: [.customShort("f"), .customLong("filename")],
        help: "A file or directory with the changed objects, or -. May be repeated.", completion: .file())
    var files: [String] = []

    @Option(
        help: ArgumentHelp("Save the plan to a file, with any Secrets of -f.", valueName: "file"), completion: .file())
    var out: String?

    @Flag(help: "Rehearse the change on a simulated cluster, and show a forecast.")
    var rehearse = false

    @Flag(help: "Show each new, changed and removed object in full, without folding its long parts.")
    var full = false

    func run(in context: CommandContext) async throws -> Int32 {
        let manifests = files.isEmpty ? [] : try await context.manifests(files)
        return try await context.connected(options) { connection in
            var request = ChangeRequest(
                manifests: manifests, cluster: cluster, savedFor: out == nil ? nil : connection.server)
            (request.isFull, request.checksUnusedProfiles) = (full, true)
            let plan = try await connection.planning.plan(
                request, in: connection.namespace, rehearse: rehearse ? rehearsal(context) : nil)
            plan.notes.forEach(context.progress.event)
            if let out, let saved = try plan.saved() {
                try await context.save(saved, at: out)
                context.progress.event("saved; to apply it, run `corbel apply --plan \(out)`")
            }
            context.terminal.writeResult(options.output.render(plan.report, text: plan.text))
            (options.output == .json ? plan.failures : plan.failuresBelowText).forEach(context.show)
            guard plan.failures.isEmpty else {
                if out != nil { context.progress.event("the plan was not saved") }
                return 1
            }
            return plan.hasChanges ? 2 : 0
        }
    }

    private func rehearsal(_ context: CommandContext) -> (ProposedChange) async throws -> PlanForecast {
        var rehearser = ParallelRehearser()
        return { change in
            context.progress.event("rehearsing the change to \(change.cluster.name)")
            do {
                let forecast = try await rehearser.forecast(of: change)
                return PlanForecast(json: forecast.json, text: forecast.text)
            } catch let error as RehearsalError {
                throw UserFacingError(
                    "\(error)", hint: "to save the plan anyway, run `corbel plan` without --rehearse")
            }
        }
    }
}
