import ArgumentParser
import CorbelAPI
import Effects
import EffectsLinux
import Reports

@testable import CLI

/// The result of a command line.
struct CommandLineRun: Sendable {
    var code: Int32
    var results: String
    var progress: String

    /// The result as JSON.
    var json: JSONValue {
        get throws { try JSONValue(parsing: results) }
    }

    struct Root: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "corbel", groupedSubcommands: CorbelCommands.groups)
    }

    /// Runs the arguments of `corbel` as a shell would, without a process.
    init(
        _ words: [String], in directory: String, environment: [String: String] = [:], input: String = "",
        isInteractive: Bool = false, time: any TimeSource = SystemClock()
    ) async throws {
        // A `TestHub` has its data in the working directory.
        let environment = environment.merging(["KUBECONFIG": directory + "/admin.kubeconfig"]) { given, _ in given }
        let terminal = RecordingTerminal(input: input, isInteractive: isInteractive)
        let context = CommandContext(
            environment: environment, directory: directory, files: LinuxFiles(), time: time, random: SystemRandom(),
            terminal: terminal)
        do {
            guard let command = try CorbelProgram.parse(words, as: Root.self) as? any TerminalCommand else {
                throw ValidationError("\(words) is not a terminal command")
            }
            code = await context.exitCode(of: command)
        } catch {
            code = 1
            terminal.writeProgress(UserFacingError(diagnosing: error).text)
        }
        results = terminal.results
        progress = terminal.progress
    }
}
