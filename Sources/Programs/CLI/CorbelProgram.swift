public import ArgumentParser
import Reports

/// The entry point of `corbel`. It reports all errors in one format, and exits with 0, 1 or 2, or with the exit code
/// of the command that `corbel connect` runs.
public enum CorbelProgram {
    public static func run(_ root: (some AsyncParsableCommand).Type) async {
        do {
            let words = Array(CommandLine.arguments.dropFirst())
            // The scripts of `corbel completion` pass this word.
            var command =
                words.first == "---completion" ? try await root.asyncParseAsRoot(words) : try parse(words, as: root)
            if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                try command.run()
            }
        } catch {
            if error is ExitCode || root.exitCode(for: error) == .success { root.exit(withError: error) }
            ProcessTerminal().writeProgress(UserFacingError(diagnosing: error).text)
            root.exit(withError: ExitCode.failure)
        }
    }

    /// Parses a command line.
    ///
    /// - Throws: ``UserFacingError`` for invalid arguments; the parser's own error for a request for help.
    static func parse(_ words: [String], as root: any ParsableCommand.Type) throws -> any ParsableCommand {
        // The parser's own flag would hide every mistake in a command that has an option of this name.
        let words = words == ["--version"] ? ["version", "--client"] : words
        let path = try CommandPath(words, of: root)
        do {
            return try root.parseAsRoot(words)
        } catch {
            // The parser itself prints help.
            guard root.exitCode(for: error) == .validationFailure else { throw error }
            let message = root.message(for: error)
            throw UserFacingError(
                message.prefix(1).lowercased() + message.dropFirst(),
                hint: "run `\(path.help)` to see \(path.isGroup ? "the commands" : "how to use it")")
        }
    }
}
