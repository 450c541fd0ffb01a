import ArgumentParser
import CorbelAPI
import Effects
import Reports
import SimulationRunner
import Simulator

/// `corbel sim`: runs simulated worlds, and reports invariant violations.
struct SimCommand: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "sim", abstract: "Simulate clusters under faults, and check that every invariant holds.",
        discussion: """
            Each seed is a separate world: a cluster is created, pivoted and upgraded while power, \
            links, processes and requests fail. Then the faults stop, and the world must settle. The same seed always \
            gives the same run.

              corbel sim --seeds 1..1000
              corbel sim --seeds 1..100000 --world mixed --checkpoint checkpoint.json
              corbel sim --seed 42 --trace trace.txt
              corbel sim --seed 42 --shrink > script.txt
              corbel sim --script script.txt

            The exit code is 0 only if every invariant held.
            """)

    @Option(help: "The seeds to run, as FIRST..LAST, or as FIRST.. together with --for.")
    var seeds: SeedRange?

    @Option(
        name: .customLong("for"),
        help: ArgumentHelp("Start no further seed after this time, such as 10m.", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var limit: DurationArgument?

    @Option(
        help: """
            one: a cluster of five hosts. mixed: five clusters of one to seven hosts. dqlite: those, with dqlite. \
            cloud: virtual machines. services: the virtual IP, local hubs, snapshots and network trials.
            """)
    var world = SimulationWorld.one

    @Flag(help: "Run each seed twice, and check that both runs have the same trace.")
    var twice = false

    @Option(
        help: "A file that records the progress of --seeds, so that the next run can continue from there.",
        completion: .file())
    var checkpoint: String?

    @Option(help: "Run only this seed.")
    var seed: UInt64?

    @Option(help: "Run the script in this file.", completion: .file())
    var script: String?

    @Option(help: "Write the trace of the run to this file.", completion: .file())
    var trace: String?

    @Flag(help: "Find the shortest script that violates the same invariant, and print it.")
    var shrink = false

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.table

    func validate() throws {
        guard [seeds != nil, seed != nil, script != nil].filter(\.self).count == 1 else {
            throw ValidationError("pass exactly one of --seeds FIRST..LAST, --seed N and --script FILE")
        }
        guard limit != nil || seeds?.isOpen != true else {
            throw ValidationError("--seeds: \"FIRST..\" has no end, and requires --for")
        }
        guard seeds == nil || trace == nil && !shrink else {
            throw ValidationError("--trace and --shrink require --seed or --script")
        }
        guard seeds != nil || checkpoint == nil && !twice else {
            throw ValidationError("--checkpoint and --twice require --seeds")
        }
        guard world.configuration != nil || script == nil && !shrink else {
            throw ValidationError("--script and --shrink: the world \(world.rawValue) has no scripts; use --trace")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        if let configuration = world.configuration, let script = try await singleScript(configuration, context) {
            return try await run(script, in: configuration, context)
        }
        if let seed { return try await show(world.run(seed: seed, keepsTrace: trace != nil), context) }
        let report = try await runCampaign(seeds?.range ?? 1...1, context)
        context.terminal.writeResult(output.render(report.json, text: report.text))
        return report.failures.isEmpty ? 0 : 1
    }

    private func runCampaign(_ range: ClosedRange<UInt64>, _ context: CommandContext) async throws -> SimulationReport {
        let checkpoint = self.checkpoint.map { SimulationCheckpoint(path: context.absolute($0), files: context.files) }
        let campaign = SimulationCampaign(
            seeds: range, world: world, runsTwice: twice, limit: limit?.duration, checkpoint: checkpoint,
            time: context.time, progress: { context.progress.event($0) })
        return try await campaign.run()
    }

    /// Returns the script if a single run is requested.
    private func singleScript(
        _ configuration: SimulationConfiguration, _ context: CommandContext
    ) async throws -> Script? {
        if let seed { return Script(drawnFrom: seed, for: configuration) }
        guard let script else { return nil }
        let bytes = try await context.files.read(context.absolute(script), limit: 1 << 20)
        do {
            return try Script(parsing: String(repairing: bytes))
        } catch {
            throw UserFacingError(
                "\(script), \(error)", hint: "run `corbel sim --seed N --shrink` to see what a script looks like")
        }
    }

    private func run(
        _ script: Script, in configuration: SimulationConfiguration, _ context: CommandContext
    ) async throws -> Int32 {
        if shrink {
            let shortest = Simulation(script, configuration: configuration).shrunk()
            context.terminal.writeResult(shortest?.text ?? script.text)
            context.terminal.writeProgress(
                shortest == nil ? "every invariant held\n" : "this script violates the same invariant\n")
            return shortest == nil ? 0 : 1
        }
        let result = Simulation(script, configuration: configuration, keepsTrace: trace != nil).run()
        return try await show(result, context)
    }

    private func show(_ result: SimulationResult, _ context: CommandContext) async throws -> Int32 {
        if let trace {
            let text = result.trace.joined(separator: "\n") + "\n"
            try await context.files.writeDurably(context.absolute(trace), Array(text.utf8), mode: 0o644)
        }
        var report = SimulationReport()
        report.record(result)
        context.terminal.writeResult(output.render(report.json, text: report.text))
        return result.violations.isEmpty ? 0 : 1
    }
}
