import Effects
import EffectsLinux
import Glibc
import TestSupport
import Testing

/// Runs this machine's programs as root, in namespaces in which /etc is a copy, and in which /home, /root, /run,
/// /var/lib and /var/log start empty. So the real `useradd` and its like change nothing on the machine.
struct ScratchSystem: CommandRunner {
    private let directory: String

    static func with(_ body: (ScratchSystem) async throws -> Void) async throws {
        try await ScratchDirectory.with { parent in
            let system = ScratchSystem(directory: parent + "/system")
            let prepare = #"mkdir -m 755 "$1" && cd "$1" && mkdir -p home root run var/lib var/log && cp -a /etc etc"#
            let prepared = try await asRoot(Command("sh", ["-c", prepare, "sh", system.directory]))
            try #require(prepared.isSuccess, "\(prepared.failureReason)")
            var failure: (any Error)?
            do {
                try await body(system)
            } catch {
                failure = error
            }
            _ = try await asRoot(Command("rm", ["-rf", system.directory]))
            if let failure { throw failure }
        }
    }

    func run(_ command: Command) async throws -> CommandResult {
        let script =
            #"for path in /etc /home /root /run /var/lib /var/log; do mount --bind "$0$path" $path || exit; done; "$@""#
        var inside = command
        inside.program = "unshare"
        inside.arguments = ["--mount", "--uts", "sh", "-c", script, directory, command.program] + command.arguments
        return try await Self.asRoot(inside)
    }

    /// Returns what a shell command prints.
    @discardableResult
    func shell(_ script: String) async throws -> String {
        let result = try await run(Command("sh", ["-c", script]))
        try #require(result.isSuccess, "\(result.failureReason)")
        return String(decoding: result.output, as: UTF8.self)
    }

    private static func asRoot(_ command: Command) async throws -> CommandResult {
        var command = command
        if geteuid() != 0 {
            command.arguments = ["--non-interactive", "--preserve-env", command.program] + command.arguments
            command.program = "sudo"
        }
        return try await SubprocessRunner().run(command)
    }
}
