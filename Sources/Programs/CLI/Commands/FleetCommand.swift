import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel fleet`.
struct FleetCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "fleet", abstract: "Have the hub approve the updates of many clusters in waves.",
        discussion: """
            A rollout is a FleetRollout, which `corbel get`, `corbel apply` and `corbel delete` handle too.

              corbel fleet start spring --selector region=north
              corbel fleet watch spring
            """, subcommands: [Start.self, Watch.self, ApproveWave.self, Pause.self, Resume.self])

    struct Start: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start a rollout of the updates that await approval, and watch it.",
            discussion: """
                The command shows the changes and, on a terminal, asks for confirmation. The rollout covers exactly \
                these updates, and continues if you interrupt the command. To add windows or a PromQL query, save \
                it with --dry-run, edit it and apply it. A rollout takes hours, so --timeout has no default here.

                  corbel fleet start spring --all --waves 1,10%,100% --soak 2h
                  corbel fleet start spring shop-7 shop-1 shop-2 --approve-waves
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: "The name of the new FleetRollout.")
        var name: String

        @Argument(help: "The clusters, in the order in which to update them.")
        var clusters: [String] = []

        @Option(name: [.customShort("l"), .long], help: "The clusters with these labels, such as region=north.")
        var selector: String?

        @Flag(help: "All clusters in the namespace.")
        var all = false

        @Option(help: "The cumulative number or percentage of clusters after each wave.")
        var waves: String = FleetRollout.fields.waveSizes.absentValue

        @Option(
            help: ArgumentHelp(
                "How long clusters must be healthy before the next wave. (default: 30m)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var soak: DurationArgument?

        @Option(help: "How many clusters may fail without halting the rollout.")
        var maxFailures = 0

        @Option(help: "How many clusters may be updating at a time.")
        var maxConcurrent = FleetRollout(json: [:]).maxConcurrent

        @Flag(help: "Wait for `corbel fleet approve` before every wave but the first.")
        var approveWaves = false

        @Flag(help: "Also approve the downtime in the plans.")
        var downtime = false

        @Flag(help: "Print the FleetRollout instead of creating it.")
        var dryRun = false

        @Flag(help: "Start without asking for confirmation.")
        var yes = false

        func validate() throws {
            guard selector != "" else { throw ValidationError("--selector: must not be empty") }
            // Otherwise an unset shell variable would select all clusters.
            guard [!clusters.isEmpty, selector != nil, all].count(where: \.self) == 1 else {
                throw ValidationError("name the clusters, or select them with either --selector or --all")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in try await start(connection, context) }
        }

        private func start(_ connection: Connection, _ context: CommandContext) async throws -> Int32 {
            let selection = FleetSelection(
                client: connection.client, namespace: connection.namespace, names: clusters, selector: selector ?? "")
            let (updates, preview) = try await selection.pendingUpdates()
            let rollout = makeRollout(of: updates, in: connection.namespace)
            try await check(rollout, connection, context)
            for line in preview { context.progress.event(line) }
            if dryRun {
                let format = options.output.isStructured ? options.output : OutputFormat.yaml
                context.terminal.writeResult(format.render(rollout.json, text: ""))
                return 0
            }
            if !yes, context.terminal.isInteractive {
                guard try await context.confirm("Approve these updates, one wave after the other?") else {
                    throw UserFacingError("no rollout was started; nothing was changed")
                }
            }
            _ = try await connection.client.create(rollout, by: ObjectApplier.fieldManager)
            return try await context.watchRollout(name, connection, options, waiting)
        }

        /// Has the hub validate the rollout before the user confirms or commits it.
        private func check(_ rollout: FleetRollout, _ connection: Connection, _ context: CommandContext) async throws {
            var write = WriteOptions(fieldManager: ObjectApplier.fieldManager)
            write.isDryRun = true
            do {
                _ = try await connection.client.create(Unstructured(rollout), write)
            } catch let error as StatusError where error.reason == .alreadyExists {
                throw UserFacingError(
                    "the rollout \(name) already exists",
                    hint: "choose a new name, or run `corbel fleet watch \(name) -n \(connection.namespace)`")
            } catch let error as StatusError where dryRun && error.reason == .forbidden {
                // With GitOps, the author of a rollout may only be allowed to read.
                context.progress.event("the rollout was not validated: \(error.message)")
            }
        }

        private func makeRollout(of updates: [String], in namespace: String) -> FleetRollout {
            var rollout = FleetRollout(namespace: namespace, name: name)
            rollout.namedUpdates = updates
            rollout.waveSizes = waves
            if let soak { rollout.soak = soak.duration }
            rollout.maxFailures = maxFailures
            rollout.maxConcurrent = maxConcurrent
            rollout.approvedWaves = approveWaves ? 1 : nil
            rollout.allowsDowntime = downtime
            return rollout
        }
    }

    struct Watch: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Draw the waves of a rollout until it completes or needs a user.",
            discussion: """
                A rollout takes hours, so --timeout has no default here.

                  corbel fleet watch spring
                  corbel fleet watch spring --no-wait
                """)

        @OptionGroup var target: Target
        @OptionGroup var waiting: WaitOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(target.options) { connection in
                try await context.watchRollout(target.name, connection, target.options, waiting)
            }
        }
    }

    struct ApproveWave: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "approve", abstract: "Approve the wave that waits for it.",
            discussion: "  corbel fleet approve spring")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 { try await target.perform(.approve, context) }
    }

    struct Pause: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start no further updates. Those that have started continue.",
            discussion: "  corbel fleet pause spring")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 { try await target.perform(.pause, context) }
    }

    struct Resume: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Continue a paused or halted rollout, and accept its failures so far.",
            discussion: "  corbel fleet resume spring")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 { try await target.perform(.resume, context) }
    }

    /// An existing rollout.
    struct Target: ParsableArguments, Sendable {
        @OptionGroup var options: GlobalOptions

        @Argument(help: "The FleetRollout.")
        var name: String

        func perform(_ action: FleetAction, _ context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let key = FleetRollout.key(namespace: connection.namespace, name: name)
                let changed = try await connection.client.amend(key) { try action.patch(FleetRollout($0)) }
                context.report("\(action.rawValue)d", FleetRollout(changed), options.output)
                return 0
            }
        }
    }
}
