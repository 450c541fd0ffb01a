import ArgumentParser
import CorbelAPI
import EffectsLinux
import Forecasts
import Reports
import Revisions
import SimulationRunner
import Simulator

/// `corbel rehearse`: runs one rehearsal for the hub's `ProgramRehearser`, from standard input to standard output.
struct Rehearse: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Rehearse an update for the hub.",
        discussion: """
            Reads {cluster, from, to, plan} and prints {forecast} or {refused: {reason, message}}. Users run `corbel \
            plan --rehearse` instead.

              corbel rehearse < change.json
            """,
        shouldDisplay: false)

    @Flag(help: "Run at the lowest priority, and exit when standard output is closed.")
    var background = false

    @Flag(help: "Keep the priority, even with --background.")
    var urgent = false

    /// The maximum size of a plan with its two revisions.
    static let inputLimit = 64 << 20

    func run(in context: CommandContext) async throws -> Int32 {
        if background {
            if !urgent { CurrentExecutable.lowerPriority() }
            ParentMonitor.exitWhenOutputCloses()
        }
        let input = try await context.terminal.readInput(limit: Self.inputLimit)
        let json: JSONValue
        do {
            json = try JSONValue(parsing: input)
        } catch {
            throw UserFacingError("standard input is not a JSON document: \(error)")
        }
        let change = try ProposedChange(json: json)
        context.terminal.writeResult(try await outcome(of: change).encodedText + "\n")
        return 0
    }

    private func outcome(of change: ProposedChange) async throws -> JSONValue {
        do {
            var rehearser = ParallelRehearser()
            return ["forecast": try await rehearser.forecast(of: change).json]
        } catch let error as RehearsalError {
            return ["refused": ForecastFailure(.doesNotComeUp, "\(error)").finding.json]
        }
    }
}
