import ArgumentParser

/// `corbel completion`.
struct Completion: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Print the script with which a shell completes commands, options and the names of objects.",
        discussion: """
              source <(corbel completion bash)
              corbel completion zsh > ~/.zsh/completion/_corbel
              corbel completion fish > ~/.config/fish/completions/corbel.fish
            """)

    enum Shell: String, ExpressibleByArgument, CaseIterable, Sendable {
        case bash, zsh, fish
    }

    /// The root command is in the program, which this module cannot import.
    private struct Root: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "corbel", groupedSubcommands: CorbelCommands.groups)
    }

    @Argument(help: "The shell.")
    var shell: Shell

    func run(in context: CommandContext) async throws -> Int32 {
        let known: CompletionShell = shell == .bash ? .bash : shell == .zsh ? .zsh : .fish
        context.terminal.writeResult(Root.completionScript(for: known) + "\n")
        return 0
    }
}
