import ArgumentParser
import CorbelAPI
import Effects
import KubeClient

/// `corbel apply`.
struct Apply: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Apply objects, and wait until the clusters among them are healthy.",
        discussion: """
            Each file contains YAML documents or JSON. A directory stands for the files in it, and - for standard \
            input. Nothing is applied unless every object can be read. If the server refuses an object, the command \
            applies the others, but no clusters, which may depend on it. A change to a running cluster, including one \
            through its profiles, requires approval. In that case, the command tells you how to approve it.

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
        help: "A plan saved by `corbel plan --out`. Refused if anything that it is based on has changed.",
        completion: .file())
    var plan: String?

    @Flag(name: .customLong("dry-run"), help: "Validate everything on the server, but store nothing.")
    var isDryRun = false

    @Flag(name: .customLong("force-conflicts"), help: "Take over fields that other managers own.")
    var forcesConflicts = false

    func validate() throws {
        guard files.isEmpty != (plan == nil) else { throw ValidationError("give either -f or --plan") }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        let saved = try await context.savedPlan(plan)
        let manifests = if let saved { saved.manifests } else { try await context.manifests(files) }
        return try await context.connected(options) { connection in
            let (client, kinds) = try await connection.discovering()
            let applier = ObjectApplier(
                client: client, kinds: kinds, namespace: connection.namespace, force: forcesConflicts,
                isDryRun: isDryRun)
            let prepared = try applier.prepare(manifests)
            let waits = !isDryRun && !waiting.doesNotWait
            let others = waits ? try await ChangedClusters(before: prepared, client) : nil
            try await saved?.verify(with: client)
            var report = ApplyReport()
            // What was applied stays, even if the server fails before the end.
            defer { context.terminal.writeResult(options.output.render(report.json, text: report.text)) }
            try await apply(prepared, applier, saved, context, &report)
            if waits { try await wait(client, context, &report) }
            if let others {
                report.changed = try await context.waitForUpdates(of: others, client, timeout: waiting.limit)
            }
            return report.hasFailed ? 1 : 0
        }
    }

    private func apply(
        _ manifests: [Manifest], _ applier: ObjectApplier, _ saved: SavedPlan?, _ context: CommandContext,
        _ report: inout ApplyReport
    ) async throws {
        for manifest in manifests {
            // Clusters come last, and a new one would be built from what the refused object was before. A saved plan
            // belongs together.
            let isCluster = manifest.object.hasKind(EdgeCluster.groupKind)
            if let first = report.refused.first?.object,
                saved != nil || isCluster && !first.hasKind(EdgeCluster.groupKind)
            {
                context.progress.event("stopped before \(manifest.place), which may depend on what was refused")
                break
            }
            do {
                let object =
                    if let saved {
                        try await saved.apply(manifest, with: applier)
                    } else {
                        try await applier.apply(manifest)
                    }
                report.applied.append(object)
                say(object.line + (isDryRun ? " (dry run)" : ""), context)
            } catch let failure as CommandFailure {
                report.refused.append(RefusedObject(object: manifest.object, failure: failure))
                context.terminal.writeProgress(failure.text)
            } catch let error as StatusError {
                // The server itself has failed, so the command ends here.
                let failure = CommandFailure(diagnosing: error)
                report.refused.append(RefusedObject(object: manifest.object, failure: failure))
                throw error
            }
        }
    }

    /// Reports each object as soon as it is applied. Structured output has all of them in one document at the end.
    private func say(_ line: String, _ context: CommandContext) {
        if options.output.isStructured {
            context.progress.event(line)
        } else {
            context.terminal.writeResult(line + "\n")
        }
    }

    private func wait(_ client: KubeClient, _ context: CommandContext, _ report: inout ApplyReport) async throws {
        // One cluster that does not become healthy must neither hold up nor hide the others.
        let end = context.time.uptime + waiting.limit
        for object in report.applied.map(\.object) where object.groupKind == EdgeCluster.groupKind {
            report.clusters.append(try await context.waitForCluster(object.key, client, until: end))
        }
    }
}
