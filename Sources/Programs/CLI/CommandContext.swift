import Effects
import EffectsLinux
import FoundationEssentials
import Glibc
import Synchronization

/// The environment that a command runs in.
struct CommandContext: Sendable {
    var environment: [String: String]
    /// The working directory, against which relative paths are resolved.
    var directory: String
    var files: any FileStore
    var time: any TimeSource
    var random: any RandomSource
    var terminal: any Terminal
    var progress: ProgressReporter

    init(
        environment: [String: String], directory: String, files: any FileStore, time: any TimeSource,
        random: any RandomSource, terminal: any Terminal
    ) {
        self.environment = environment
        self.directory = directory
        self.files = files
        self.time = time
        self.random = random
        self.terminal = terminal
        progress = ProgressReporter(terminal)
    }

    static var process: CommandContext {
        let working = getcwd(nil, 0)
        defer { free(working) }
        return CommandContext(
            environment: ProcessInfo.processInfo.environment, directory: working.map { String(cString: $0) } ?? "/",
            files: LinuxFiles(), time: SystemClock(), random: SystemRandom(), terminal: ProcessTerminal())
    }

    /// Returns the path as an absolute one.
    func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(directory)/\(path)" }

    /// Asks a question at the terminal, and returns whether the answer is yes.
    func agrees(to question: String) async throws -> Bool {
        progress.end()
        terminal.writeProgress(question + " [y/N] ")
        let answer = try await terminal.readLine()
        // Ctrl-D ends the answer, but not the line.
        if !answer.hasSuffix("\n") { terminal.writeProgress("\n") }
        return ["y", "yes"].contains(answer.filter { !$0.isWhitespace }.lowercased())
    }

    /// Runs a command until it ends or Ctrl-C is pressed, reports any failure, and returns the exit code.
    func exitCode(of command: any TerminalCommand) async -> Int32 {
        do {
            let code = try await interruptible { try await command.run(in: self) }
            progress.end()
            if let reason = terminal.writeFailure { throw CommandFailure("the output is incomplete: \(reason)") }
            return code
        } catch let failure as CommandFailure where failure == .interrupted && command.endsByInterrupt {
            progress.end()
            return 0
        } catch {
            progress.end()
            terminal.writeProgress(CommandFailure(diagnosing: error).text)
            return 1
        }
    }

    private func interruptible(_ body: @escaping @Sendable () async throws -> Int32) async throws -> Int32 {
        let code = Mutex<Int32?>(nil)
        let signal = try await SignalCancellation.run {
            do {
                let result = try await body()
                code.withLock { $0 = result }
            } catch {
                // Once the task is cancelled, any error is a consequence of that.
                throw Task.isCancelled ? CancellationError() : error
            }
        }
        // An interrupted command may still return an answer, such as that its cluster is not ready.
        guard signal == nil, let code = code.withLock({ $0 }) else { throw CommandFailure.interrupted }
        return code
    }
}
