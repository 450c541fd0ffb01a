public import ArgumentParser

/// All commands, in the groups in which `corbel --help` shows them.
public enum CorbelCommands {
    public static let groups = [
        CommandGroup(
            name: "Cluster",
            subcommands: [
                Get.self, Explain.self, Check.self, Plan.self, Apply.self, Approve.self, RolloutCommands.self,
                SetProfile.self, PackCommand.self, Delete.self,
            ]),
        CommandGroup(
            name: "Host and site",
            subcommands: [Host.self, Token.self, SiteKubeconfig.self, Connect.self, Reclaim.self]),
        CommandGroup(
            name: "Hub",
            subcommands: [
                Serve.self, ConsoleAddress.self, BackupCommand.self, Restore.self, Migrate.self, AuditCommand.self,
            ]),
        CommandGroup(name: "Other", subcommands: [SimCommand.self, Version.self, Rehearse.self]),
    ]
}

/// The program's entry point, which reports all errors in the same form and exits only with 0, 1 or 2, or
/// with the code of a command that the user runs through it.
public enum CorbelProgram {
    public static func run(_ root: (some AsyncParsableCommand).Type) async {
        do {
            var command = try parse(Array(CommandLine.arguments.dropFirst()), as: root)
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
        } catch {
            if error is ExitCode || root.exitCode(for: error) == .success { root.exit(withError: error) }
            ProcessTerminal().writeProgress(CommandFailure(diagnosing: error).text)
            root.exit(withError: ExitCode.failure)
        }
    }

    /// Parses a command line.
    ///
    /// - Throws: ``CommandFailure`` for invalid arguments; the parser's own error for a request for help.
    static func parse(_ words: [String], as root: any ParsableCommand.Type) throws -> any ParsableCommand {
        let path = try CommandPath(words, of: root)
        do {
            return try root.parseAsRoot(words)
        } catch {
            // The parser itself prints help and the version.
            guard root.exitCode(for: error) == .validationFailure else { throw error }
            let message = root.message(for: error)
            throw CommandFailure(
                message.prefix(1).lowercased() + message.dropFirst(),
                hint: "run `\(path.help)` to see \(path.isGroup ? "the commands" : "how to use it")")
        }
    }
}
