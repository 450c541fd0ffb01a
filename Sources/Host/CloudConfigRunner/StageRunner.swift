public import CloudConfig
import CorbelAPI
public import Effects
import HostStateMachine
import HostStorage
public import Logging

/// Runs the steps of a stage. It works before systemd runs, too.
public struct StageRunner: Sendable {
    /// The file, which only root can read, with the messages of the last failed command of user data.
    static let failureLog = "/var/log/corbel-user-data.log"

    private let files: any FileStore
    private let commands: any CommandRunner
    private let logger: Logger
    /// Whether the system that steps change is the running one.
    private var isBooted = true

    public init(files: any FileStore, commands: any CommandRunner, logger: Logger) {
        self.files = files
        self.commands = commands
        self.logger = logger
    }

    /// - Throws: ``HostFailure`` that names the stage and the first failed step that is not optional, or
    ///   `CancellationError`.
    public func run(_ stage: StageName, of plan: StagePlan) async throws {
        var runner = self
        runner.isBooted = !stage.isChroot
        for step in plan.steps(for: stage) { try await runner.run(step, during: "stage \(stage.rawValue)") }
    }

    /// - Parameter occasion: What the step is a part of, for messages.
    func run(_ step: StageStep, during occasion: String) async throws {
        let place = occasion + (step.name.map { ", step \"\($0.prefix(100))\"" } ?? "")
        do {
            for condition in step.conditions where try await !holds(condition) { return }
            logger.info("running a step", metadata: ["step": "\(place)"])
            for action in step.actions { try await output(of: action) }
        } catch let failure as HostFailure {
            // A step that a shutdown interrupts has not failed.
            try Task.checkCancellation()
            guard step.isOptional else { throw HostFailure(failure.kind, "\(place): \(failure.message)") }
            logger.notice("an optional step failed", metadata: ["step": "\(place)", "error": "\(failure)"])
        }
    }

    /// Runs an action that has to succeed, and returns what it prints, without the white space around it.
    @discardableResult
    func output(of action: StageAction) async throws -> String {
        let result = try await execute(action)
        guard result.isSuccess else {
            let reason = action.printsSecrets ? await keepMessages(of: result) : result.failureReason
            throw HostFailure(.commandFailed, "\(action.field) ended with \(result.termination): \(reason)")
        }
        var text = String(repairing: result.output).drop(while: \.isWhitespace)
        while text.last?.isWhitespace == true { text.removeLast() }
        return String(text)
    }

    private func holds(_ condition: StageStep.Condition) async throws -> Bool {
        switch condition {
        case .succeeds(let action): return try await execute(action).isSuccess
        case .prints(let action, let pattern):
            let text = try await output(of: action)
            return text.firstMatch(of: try Regex(pattern)) != nil
        }
    }

    private func execute(_ action: StageAction) async throws -> CommandResult {
        var values: [String: String] = [:]
        for value in action.input.values { values[value.name] = try await output(of: value.action) }
        var command = Command(
            "sh", action.arguments, workingDirectory: "/", input: action.input.expanded(with: values),
            timeout: StageAction.timeout)
        command.environment["HOME"] = "/root"
        if !isBooted { command.environment[StageAction.chrootVariable] = "1" }
        do {
            return try await commands.run(command)
        } catch let error as EffectError {
            throw HostFailure(HostFailure.Kind(error.code), "\(action.field): \(error.message)")
        }
    }

    /// Writes the messages of a command to ``failureLog``, and returns the text that replaces them in an error.
    private func keepMessages(of result: CommandResult) async -> String {
        do {
            try await files.writeDurably(Self.failureLog, Array(result.errorOutput.suffix(64 << 10)), mode: 0o600)
            return "its messages may contain secrets, so they are in \(Self.failureLog) on the host"
        } catch {
            return "its messages may contain secrets, and cannot be saved on the host: \(error)"
        }
    }
}
