import ArgumentParser
import CorbelAPI
import Effects
import Operations
import Planning
import Reports
import ResourceClient

/// `corbel apply`.
struct Apply: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Apply objects, and wait until the applied clusters are healthy.",
        discussion: """
            Reads YAML or JSON from files, directories or standard input (-). Nothing is applied unless all input can \
            be parsed, or if `corbel plan` would refuse it for another reason than a missing profile, pack or Secret. \
            If the server rejects an object, the remaining objects are still applied, except for clusters, \
            which may depend on it. A change to a running cluster or to its profiles creates an update that requires \
            approval.

              corbel apply -f profiles/ -f site.yaml
              kubectl kustomize . | corbel apply -f - --no-wait

            To apply exactly what a plan has shown:

              corbel plan -f site.yaml --out plan.json
              corbel apply --plan plan.json
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var waiting: WaitOptions

    @Option(
        name: [.customShort("f"), .customLong("filename")],
        help: "A file or directory to apply, or -. May be repeated.", completion: .file())
    var files: [String] = []

    @Option(
        help: "A plan saved by `corbel plan --out`. Rejected if an object that it depends on has changed.",
        completion: .file())
    var plan: String?

    @Flag(name: .customLong("dry-run"), help: "Validate everything on the server, but store nothing.")
    var isDryRun = false

    @Flag(name: .customLong("force-conflicts"), help: "Take over fields that other managers own.")
    var forcesConflicts = false

    func validate() throws {
        guard files.isEmpty != (plan == nil) else { throw ValidationError("pass either -f or --plan") }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        let saved = try await context.savedPlan(plan)
        let manifests = if let saved { saved.manifests } else { try await context.manifests(files) }
        return try await context.connected(options) { connection in
            let applier = try await connection.applier(force: forcesConflicts, isDryRun: isDryRun)
            let client = applier.client
            let prepared = try applier.prepare(manifests)
            let waits = !isDryRun && !waiting.doesNotWait
            let affected =
                waits ? try await ChangedClusters(before: prepared, client, planning: connection.planning) : nil
            try await saved?.verify(with: client)
            if !isDryRun {
                try await ObjectExport.uploadBlobs(
                    of: prepared, files: context.files, to: connection.registry, absolute: context.absolute)
            }
            if saved == nil {
                let verdict = try await connection.planning.verdict(on: manifests, in: connection.namespace)
                verdict.warnings.forEach(connection.warn)
                for error in verdict.errors { context.show(error) }
                guard verdict.errors.isEmpty else { return 1 }
            }
            var report = ApplyReport()
            // Print the partial result even if the server fails midway.
            defer { context.terminal.writeResult(options.output.render(report.json, text: report.text)) }
            try await applier.apply(prepared, of: saved, into: &report) { show($0, context) }
            if waits { try await wait(client, context, &report) }
            if let affected {
                report.changed = try await context.waitForUpdates(of: affected, client, timeout: waiting.limit)
            }
            return report.hasFailed ? 1 : 0
        }
    }

    private func show(_ outcome: ObjectApplier.Outcome, _ context: CommandContext) {
        switch outcome {
        case .applied(let object):
            let line = object.line + (isDryRun ? " (dry run)" : "")
            // Structured output has all objects in one document at the end.
            if options.output.isStructured {
                context.progress.event(line)
            } else {
                context.terminal.writeResult(line + "\n")
            }
        case .failed(let failure): context.show(failure)
        case .stopped(let manifest):
            context.progress.event("stopped before \(manifest.location), which may depend on a rejected object")
        }
    }

    private func wait(_ client: any ResourceClient, _ context: CommandContext, _ report: inout ApplyReport) async throws
    {
        // All clusters share one deadline, so that an unhealthy cluster does not extend the wait for the others.
        let deadline = context.time.uptime + waiting.limit
        for object in report.applied.map(\.object) where object.groupKind == EdgeCluster.groupKind {
            report.clusters.append(try await context.waitForCluster(object.key, client, until: deadline))
        }
    }
}
