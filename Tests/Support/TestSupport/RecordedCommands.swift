public import Effects
import Synchronization

/// Runs no programs: records each command, and returns the test's result for it.
public final class RecordedCommands: CommandRunner {
    private let respond: @Sendable (Command) -> CommandResult
    private let state = Mutex<[Command]>([])

    public init(_ respond: @escaping @Sendable (Command) -> CommandResult) { self.respond = respond }

    public convenience init(_ termination: CommandResult.Termination, output: String = "", errorOutput: String = "") {
        self.init { _ in
            CommandResult(termination, output: Array(output.utf8), errorOutput: Array(errorOutput.utf8))
        }
    }

    /// All commands in order, each as a program and its arguments separated by spaces.
    public var lines: [String] { state.withLock { $0.map { ([$0.program] + $0.arguments).joined(separator: " ") } } }

    public func run(_ command: Command) async throws -> CommandResult {
        state.withLock { $0.append(command) }
        return respond(command)
    }
}
