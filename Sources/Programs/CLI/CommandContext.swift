import CorbelAPI
import Effects
import EffectsLinux
import FoundationEssentials
import Glibc
import Reports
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

    /// Resolves a path against the working directory.
    func absolute(_ path: String) -> String { path.hasPrefix("/") ? path : "\(directory)/\(path)" }

    /// Prompts the user, and returns whether they have entered `y` or `yes`.
    func confirm(_ question: String) async throws -> Bool {
        progress.end()
        terminal.writeProgress(question + " [y/N] ")
        let reply = try await terminal.readLine()
        // Ctrl-D ends the input without a line break.
        if !reply.hasSuffix("\n") { terminal.writeProgress("\n") }
        return ["y", "yes"].contains(reply.filter { !$0.isWhitespace }.lowercased())
    }

    /// Gives up root's privileges before a command uses the data directory of a hub that has its own account.
    func becomeOwner(of dataDirectory: String) throws {
        guard let user = try FileOwnership.becomeOwner(of: absolute(dataDirectory)) else { return }
        progress.event("continuing as the user \(user), who owns \(dataDirectory) and needs access to all named files")
    }

    /// Runs a command until it ends or Ctrl-C is pressed, reports any failure, and returns the exit code.
    func exitCode(of command: any TerminalCommand) async -> Int32 {
        do {
            let code = try await interruptible { try await command.run(in: self) }
            progress.end()
            if let reason = terminal.writeFailure { throw UserFacingError("the output is incomplete: \(reason)") }
            return code
        } catch let failure as UserFacingError where failure == .interrupted && command.endsByInterrupt {
            progress.end()
            return 0
        } catch {
            progress.end()
            show(UserFacingError(diagnosing: error))
            return 1
        }
    }

    /// Writes an error to standard error: as text, or with `CORBEL_ERROR_FORMAT=json` as one line of JSON.
    func show(_ failure: UserFacingError) {
        let isStructured = environment["CORBEL_ERROR_FORMAT"] == "json"
        terminal.writeProgress(isStructured ? failure.json.encodedText + "\n" : failure.text)
    }

    private func interruptible(_ body: @escaping @Sendable () async throws -> Int32) async throws -> Int32 {
        let code = Mutex<Int32?>(nil)
        let signal = try await SignalCancellation.run {
            do {
                let result = try await body()
                code.withLock { $0 = result }
            } catch {
                // Hide errors that the cancellation causes.
                throw Task.isCancelled ? CancellationError() : error
            }
        }
        // An interrupted command may still return an exit code, which would be misleading.
        guard signal == nil, let code = code.withLock({ $0 }) else { throw UserFacingError.interrupted }
        return code
    }
}
