import Effects

/// Runs some programs with one runner, and all others with another.
struct RoutedCommands: CommandRunner {
    let programs: Set<String>
    let runner: any CommandRunner
    let others: any CommandRunner

    func run(_ command: Command) async throws -> CommandResult {
        try await (programs.contains(command.program) ? runner : others).run(command)
    }
}
