import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import TestSupport
import Testing

@Suite("Commands")
struct SubprocessRunnerTests {
    let runner = SubprocessRunner()

    private func sh(_ script: String, timeout: Duration = .seconds(20)) -> Command {
        Command("sh", ["-c", script], timeout: timeout)
    }

    @Test("A result has the exit status and both outputs")
    func capturesStatusAndOutputs() async throws {
        let result = try await runner.run(sh("echo out; echo err >&2; exit 3"))
        #expect(result == CommandResult(.exited(3), output: Array("out\n".utf8), errorOutput: Array("err\n".utf8)))
        #expect(!result.isSuccess)
    }

    @Test("The result of a command that was killed by a signal names the signal")
    func reportsSignal() async throws {
        #expect(try await runner.run(sh("kill -TERM $$")).termination == .signalled(15))
    }

    @Test("A command gets its own environment and directory, and inherits nothing")
    func isolatesEnvironment() async throws {
        let command = Command(
            "/usr/bin/env", environment: ["A": "1", "B": "x=y z"], workingDirectory: "/", timeout: .seconds(20))
        let result = try await runner.run(command)
        #expect(String(decoding: result.output, as: UTF8.self).split(separator: "\n").sorted() == ["A=1", "B=x=y z"])
        let place = try await runner.run(Command("pwd", workingDirectory: "/proc"))
        #expect(place.output == Array("/proc\n".utf8))
    }

    @Test("Input of any length reaches the command, which need not read it")
    func passesInput() async throws {
        let input = (0..<300_000).map { UInt8(truncatingIfNeeded: $0) }
        #expect(try await runner.run(Command("cat", input: input)).output == input)
        #expect(try await runner.run(Command("true", input: input)).isSuccess)
    }

    @Test("Output beyond the limit is dropped, and the command still finishes")
    func truncatesOutput() async throws {
        let command = Command("head", ["-c", "5000000", "/dev/zero"], outputLimit: 100_000)
        let result = try await runner.run(command)
        #expect(result.isSuccess)
        #expect(result.isTruncated)
        #expect(result.output.count == 100_000)
        #expect(try await !runner.run(Command("head", ["-c", "5", "/dev/zero"], outputLimit: 5)).isTruncated)
    }

    @Test(
        "A command that cannot start fails with the reason",
        arguments: [
            (Command("no-such-program-here"), EffectError.Code.notFound),
            (Command("/no/such/program"), .notFound),
            (Command("/etc/passwd"), .permission),
            (Command("true", workingDirectory: "/nowhere"), .notFound),
            (Command("true", ["a\0b"]), .invalid),
        ])
    func reportsStartFailure(command: Command, code: EffectError.Code) async throws {
        let error = await effectError { try await runner.run(command) }
        #expect(error?.code == code)
        #expect(error?.message.contains(command.program) == true)
    }

    @Test("A background child that keeps the outputs open does not delay the result")
    func ignoresBackgroundChild() async throws {
        let started = SystemClock().uptime
        let result = try await runner.run(sh("sleep 30 & echo $!; exit 0"))
        let child = try #require(Int32(String(decoding: result.output.dropLast(), as: UTF8.self)))
        #expect(kill(child, SIGKILL) == 0)
        #expect(SystemClock().uptime - started < .seconds(20))
    }

    // MARK: - Killing process groups

    @Test("A command that times out is killed with everything that it started")
    func timeoutKillsProcessGroup() async throws {
        try await ScratchDirectory.with { directory in
            let script = "trap '' TERM; \(sleeper(in: directory)); sleep 300"
            // A busy machine may not get as far as the sleeper in a second.
            for seconds in [1, 4, 16, 64] {
                let error = await effectError { try await runner.run(sh(script, timeout: .seconds(seconds))) }
                #expect(error?.code == .timeout)
                #expect(error?.message == "sh did not finish within \(Duration.seconds(seconds).goNotation)")
                if try await LinuxFiles().exists("\(directory)/pid") { break }
            }
            try await expectGone("\(directory)/pid")
        }
    }

    @Test("A cancelled command is killed with everything that it started")
    func cancellationKillsProcessGroup() async throws {
        try await ScratchDirectory.with { directory in
            await #expect(throws: CancellationError.self) {
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask { _ = try await runner.run(sh(sleeper(in: directory))) }
                    try await eventually("the start") { try await LinuxFiles().exists("\(directory)/pid") }
                    group.cancelAll()
                    try await group.waitForAll()
                }
            }
            try await expectGone("\(directory)/pid")
        }
    }

    /// Returns a script that waits for a child, whose ID is in the file `pid` as soon as that exists.
    private func sleeper(in directory: String) -> String {
        "sleep 300 & echo $! > \(directory)/pid.new; mv \(directory)/pid.new \(directory)/pid; wait"
    }

    /// Expects the process whose ID is in the file to have ended; it may remain as a zombie.
    private func expectGone(_ path: String) async throws {
        let files = LinuxFiles()
        let number = String(decoding: try await files.read(path, limit: 20), as: UTF8.self).dropLast()
        try #require(!number.isEmpty)
        try await eventually("the end of \(number)") {
            guard let stat = try? await files.read("/proc/\(number)/stat", limit: 4096) else { return true }
            return String(decoding: stat, as: UTF8.self).contains(") Z ")
        }
    }
}
