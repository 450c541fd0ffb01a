import Effects
import Subprocess
import Synchronization
import SystemPackage

private let runningCount = Atomic(0)

/// A program that uses the terminal and the environment of this process, as if it had been started instead.
public enum ForegroundProgram {
    static var isRunning: Bool { runningCount.load(ordering: .relaxed) > 0 }

    /// Runs a program to its end, and returns its exit code as a shell reports it: 128 plus the signal number if a
    /// signal killed it. If the task is cancelled, the program gets SIGTERM.
    ///
    /// - Parameters:
    ///   - words: The program, which is looked up in `PATH`, and its arguments.
    ///   - variables: Variables that are set in addition to the environment.
    /// - Precondition: There is at least one word.
    /// - Throws: `notFound` or `permission` if the program cannot start.
    public static func run(_ words: [String], setting variables: [String: String]) async throws -> Int32 {
        precondition(!words.isEmpty, "a command line starts with the program")
        var options = PlatformOptions()
        options.teardownSequence = [.gracefulShutDown(allowedDurationToNextStep: .seconds(5))]
        let isPath = words[0].contains("/")
        let additions = variables.map { (Environment.Key(stringLiteral: $0.key), String?.some($0.value)) }
        let configuration = Configuration(
            executable: isPath ? .path(FilePath(words[0])) : .name(words[0]),
            arguments: Arguments(Array(words.dropFirst())),
            environment: .inherit.updating(Dictionary(additions) { _, last in last }), platformOptions: options)
        runningCount.add(1, ordering: .relaxed)
        defer { runningCount.subtract(1, ordering: .relaxed) }
        do {
            let ended = try await Subprocess.run(
                configuration, input: .currentStandardInput, output: .currentStandardOutput,
                error: .currentStandardError)
            try Task.checkCancellation()
            return switch ended.terminationStatus {
            case .exited(let code): code
            case .signaled(let number): 128 + number
            }
        } catch let error as SubprocessError {
            try Task.checkCancellation()
            throw EffectError(error, running: words[0])
        }
    }
}
