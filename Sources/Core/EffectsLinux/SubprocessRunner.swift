import APICore
public import Effects
import Glibc
import Subprocess
import Synchronization
import SystemPackage

/// Runs programs of this machine, each in its own process group.
public struct SubprocessRunner: CommandRunner {
    private let createsProcessGroups: Bool
    private var sharesTerminal = false

    /// - Parameter createsProcessGroups: `false` keeps programs in the group of this process, so that they end when
    ///   the group is killed. Processes that a program has started are then not ended with it.
    public init(createsProcessGroups: Bool = true) { self.createsProcessGroups = createsProcessGroups }

    /// Runs programs that talk to the user of this process. They read from its standard input if that is a terminal,
    /// and what they write to standard error also appears on that of this process at once.
    public static var interactive: SubprocessRunner {
        // The system stops programs of other groups when they read from the terminal.
        var runner = SubprocessRunner(createsProcessGroups: false)
        runner.sharesTerminal = true
        return runner
    }

    public func run(_ command: Command) async throws -> CommandResult {
        try check(command)
        // Returns only when the process group has ended.
        let result: CommandResult? = try await firstResult(of: [
            {
                try await execute(
                    command, createsProcessGroup: createsProcessGroups, sharesTerminal: sharesTerminal)
            },
            {
                try await Task.sleep(for: command.timeout, clock: .suspending)
                return nil
            },
        ])
        guard let result else {
            throw EffectError(.timeout, "\(command.program) did not finish within \(command.timeout.goNotation)")
        }
        return result
    }

    private func check(_ command: Command) throws {
        let texts = [command.program] + command.arguments + command.environment.flatMap { [$0.key, $0.value] }
        guard texts.allSatisfy({ !$0.utf8.contains(0) }) else {
            throw EffectError(.invalid, "cannot run \(command.program): an argument or a variable contains a zero byte")
        }
    }
}

/// Runs the command. If the task is cancelled, kills its process group, or only the program if it leads none.
///
/// - Parameter socket: The standard input in place of the command's. It is closed here.
func execute(
    _ command: Command, createsProcessGroup: Bool, sharesTerminal: Bool, socket: FileDescriptor? = nil
) async throws -> CommandResult {
    do {
        let readsTerminal = sharesTerminal && isatty(STDIN_FILENO) == 1
        let input: FileDescriptor = try readsTerminal ? .standardInput : socket ?? memoryFile(holding: command.input)
        let ended = try await Subprocess.run(
            configuration(of: command, createsProcessGroup: createsProcessGroup),
            input: .fileDescriptor(input, closeAfterSpawningProcess: !readsTerminal),
            output: .sequence, error: .sequence
        ) { execution in
            async let output = BoundedOutput(reading: execution.standardOutput, limit: command.outputLimit)
            async let errorOutput = BoundedOutput(
                reading: execution.standardError, limit: command.outputLimit, isShown: sharesTerminal)
            return try await (output, errorOutput)
        }
        try Task.checkCancellation()
        let (output, errorOutput) = ended.closureResult
        return CommandResult(
            CommandResult.Termination(ended.terminationStatus), output: output.bytes, errorOutput: errorOutput.bytes,
            isTruncated: output.isTruncated || errorOutput.isTruncated)
    } catch let error as SubprocessError {
        try Task.checkCancellation()
        throw EffectError(error, running: command.program)
    }
}

private func configuration(of command: Command, createsProcessGroup: Bool) -> Configuration {
    var options = PlatformOptions()
    // Zero makes the program the leader of a new group: its own children end with it, and a Ctrl-C for this process
    // does not reach it.
    if createsProcessGroup { options.processGroupID = 0 }
    options.teardownSequence = [
        .send(signal: .kill, toProcessGroup: createsProcessGroup, allowedDurationToNextStep: .zero)
    ]
    let isPath = command.program.contains("/")
    let environment = command.environment.map { (Environment.Key(stringLiteral: $0.key), $0.value) }
    return Configuration(
        executable: isPath ? .path(FilePath(command.program)) : .name(command.program),
        arguments: Arguments(command.arguments),
        environment: .custom(Dictionary(environment) { _, last in last }),
        workingDirectory: command.workingDirectory.map { FilePath($0) }, platformOptions: options)
}

private let inputCount = Atomic<UInt64>(0)

/// Returns the input as an unnamed file in memory. A pipe would raise SIGPIPE in this process if the program ended
/// without reading it.
private func memoryFile(holding input: [UInt8]) throws -> FileDescriptor {
    let name = "/corbel-input-\(getpid())-\(inputCount.wrappingAdd(1, ordering: .relaxed).newValue)"
    return try EffectError.mapping("hold the input of a command in", name) {
        let number = try Errno.check { shm_open(name, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0o600) }
        let file = FileDescriptor(rawValue: number)
        do {
            try Errno.check { shm_unlink(name) }
            try file.writeAll(toAbsoluteOffset: 0, input)
            return file
        } catch {
            try file.close()
            throw error
        }
    }
}

/// The first bytes of an output. The rest is read, so that the program can continue, and dropped.
private struct BoundedOutput: Sendable {
    var bytes: [UInt8] = []
    var isTruncated = false

    /// - Parameter isShown: Whether everything also goes to the standard error of this process, as it arrives.
    init(reading sequence: SubprocessOutputSequence, limit: Int, isShown: Bool = false) async throws {
        for try await buffer in sequence {
            let kept = min(buffer.count, limit - bytes.count)
            isTruncated = isTruncated || kept < buffer.count
            buffer.bytes.withUnsafeBytes { bytes.append(contentsOf: $0.prefix(kept)) }
            // The program need not fail because nobody reads its messages.
            if isShown { _ = buffer.bytes.withUnsafeBytes { try? FileDescriptor.standardError.writeAll($0) } }
        }
    }
}

extension CommandResult.Termination {
    fileprivate init(_ status: TerminationStatus) {
        switch status {
        case .exited(let code): self = .exited(code)
        case .signaled(let number): self = .signalled(number)
        }
    }
}

extension EffectError {
    init(_ error: SubprocessError, running program: String) {
        let isMissing = error.code == .executableNotFound || error.code == .failedToChangeWorkingDirectory
        // The library does not distinguish a missing program from one that may not be executed.
        let isPath = error.code == .executableNotFound && program.contains("/")
        let exists = isPath && access(program, F_OK) == 0
        let isDenied = exists || error.underlyingError == .permissionDenied || error.underlyingError == .notPermitted
        let code: Code = isDenied ? .permission : isMissing ? .notFound : .ioError
        self.init(code, "cannot run \(program): \(error)")
    }
}
