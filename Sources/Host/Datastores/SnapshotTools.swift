import Effects
import HostStateMachine

/// Runs programs on a snapshot, in one working directory.
struct SnapshotTools: Sendable {
    /// The throughput of a slow disk that the datastore also uses, from which the timeout follows.
    private static let minimumBytesPerSecond = 1 << 20
    /// Enough for the keys of a million objects.
    private static let outputLimit = 128 << 20

    let commands: any CommandRunner
    let directory: String
    var timeout: Duration

    /// Creates an empty directory that only its owner can enter, in place of whatever is there.
    init(for snapshot: String, in directory: String, effects: DatastoreEffects) async throws {
        commands = effects.commands
        self.directory = directory
        timeout = .seconds(120 + (try await effects.files.entry(at: snapshot)?.size ?? 0) / Self.minimumBytesPerSecond)
        try await effects.files.remove(directory)
        try await effects.files.makeDirectory(directory, mode: 0o700)
    }

    /// Checks the hash of a snapshot of etcd, and makes a data directory of it.
    func restore(_ snapshot: String, into data: String, options: [String] = []) async throws {
        try await run("etcdutl", ["snapshot", "restore", snapshot, "--data-dir=\(data)"] + options)
    }

    /// - Throws: ``HostFailure``: `invalid` if the host lacks the program, and `commandFailed`.
    @discardableResult
    func run(_ program: String, _ arguments: [String], input: String = "") async throws -> [UInt8] {
        let command = Command(
            program, arguments, workingDirectory: directory, input: Array(input.utf8), outputLimit: Self.outputLimit,
            timeout: timeout)
        let result: CommandResult
        do {
            result = try await commands.run(command)
        } catch let error as EffectError where error.code == .notFound {
            throw HostFailure(
                .invalid,
                "this host has no \(program); add it to the Kubernetes image, or to the OS image if that contains "
                    + "Kubernetes (docs/how-to/build-an-os-image.md)")
        }
        let name = ([program] + arguments.prefix(2).filter { !$0.hasPrefix("-") }).joined(separator: " ")
        guard result.isSuccess else { throw HostFailure(.commandFailed, "\(name): \(result.failureReason)") }
        guard !result.isTruncated else { throw HostFailure(.commandFailed, "\(name): the output is too long") }
        return result.output
    }
}
