import ArgumentParser
import Hub
import CorbelAPI
import EffectsLinux
import Revisions
import Simulator

/// `corbel rehearse`: runs one rehearsal for ``ProgramRehearser``, from standard input to standard output.
struct Rehearse: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Rehearse an update for the hub.",
        discussion: """
            Reads {cluster, from, to, plan} and prints {forecast} or {refused: {reason, message}}. Users run `corbel \
            plan --rehearse` instead.

              corbel rehearse < question.json
            """,
        shouldDisplay: false)

    @Flag(help: "Run at the lowest priority, and exit when standard output is closed.")
    var background = false

    /// The maximum size of a plan with its two revisions.
    static let inputLimit = 64 << 20

    func run(in context: CommandContext) async throws -> Int32 {
        if background {
            CurrentExecutable.lowerPriority()
            ParentMonitor.exitWhenOutputCloses()
        }
        let input = try await context.terminal.readInput(limit: Self.inputLimit)
        let json: JSONValue
        do {
            json = try JSONValue(parsing: input)
        } catch {
            throw CommandFailure("standard input is not a JSON document: \(error)")
        }
        let change = try ProposedChange(json: json)
        context.terminal.writeResult(try await answer(to: change).encodedText + "\n")
        return 0
    }

    private func answer(to change: ProposedChange) async throws -> JSONValue {
        do {
            var rehearsal = PlanRehearsal()
            return ["forecast": try await rehearsal.forecast(of: change).json]
        } catch let refusal as RehearsalRefusal {
            return ["refused": RehearsalObstacle("DoesNotComeUp", "\(refusal)").json]
        }
    }
}
