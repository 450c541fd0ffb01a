import ArgumentParser

/// A command that runs once, prints its result and ends.
protocol TerminalCommand: AsyncParsableCommand, Sendable {
    /// - Returns: The exit code: 0 for success, 1 for failure, 2 if there are changes (`plan`), or that of the user's
    ///   own command (`connect`).
    func run(in context: CommandContext) async throws -> Int32
    /// Whether Ctrl-C is the normal way to end the command.
    var endsByInterrupt: Bool { get }
}

extension TerminalCommand {
    var endsByInterrupt: Bool { false }

    func run() async throws {
        let code = await CommandContext.process.exitCode(of: self)
        if code != 0 { throw ExitCode(code) }
    }
}
