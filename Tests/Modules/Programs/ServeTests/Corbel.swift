import Effects
import EffectsLinux

/// The program itself, as a user runs it.
enum Corbel {
    /// The path of the executable, which is next to the tests.
    static let path: String = {
        let tests = CommandLine.arguments.first { $0.contains(".xctest") } ?? CommandLine.arguments[0]
        let folder = tests.split(separator: "/", omittingEmptySubsequences: false)
            .prefix { !$0.hasSuffix(".xctest") }.joined(separator: "/")
        return folder + "/corbel"
    }()

    /// Longer than any test takes. The suite's time limit ends a program that hangs.
    static let timeout = Duration.seconds(3600)

    /// The output of a command, and how it ended.
    struct CommandOutput: Sendable {
        var termination: CommandResult.Termination
        var output: String
        var errors: String

        init(_ result: CommandResult) {
            termination = result.termination
            output = String(decoding: result.output, as: UTF8.self)
            errors = String(decoding: result.errorOutput, as: UTF8.self)
        }
    }

    static func run(_ arguments: [String], in directory: String) async throws -> CommandOutput {
        CommandOutput(
            try await SubprocessRunner().run(
                Command(path, arguments, workingDirectory: directory, timeout: timeout)))
    }

    /// Returns the processes whose arguments contain all of these texts.
    static func processes(naming texts: String...) async throws -> [Int32] {
        let files = LinuxFiles()
        var found: [Int32] = []
        for entry in try await files.list("/proc") {
            guard let number = Int32(entry.name) else { continue }
            // A process may end meanwhile.
            guard let bytes = try? await files.read("/proc/\(number)/cmdline", limit: 1 << 16) else { continue }
            let line = String(decoding: bytes, as: UTF8.self)
            if texts.allSatisfy(line.contains) { found.append(number) }
        }
        return found
    }
}

/// Polls `attempt` until it returns a value, for at most `minutes`.
func eventually<Value>(
    _ what: String, minutes: Int = 1, _ attempt: () async throws -> Value?
) async throws -> Value {
    for _ in 0..<6000 * minutes {
        if let value = try await attempt() { return value }
        try await SystemClock().sleep(for: .milliseconds(10))
    }
    throw EffectError(.timeout, "\(what): not within \(minutes) min")
}
