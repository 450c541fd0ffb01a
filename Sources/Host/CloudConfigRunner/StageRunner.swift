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
    public func run(_ stage: StageName, of plan: StagePlan) async throws { try await run(stage, of: plan, from: nil) }

    /// - Parameter source: If `nil`, the changes are not recorded.
    func run(_ stage: StageName, of plan: StagePlan, from source: ChangeOwner.Source?) async throws {
        var runner = self
        runner.isBooted = !stage.isChroot
        for step in plan.steps(for: stage) {
            try await runner.run(step, during: "stage \(stage.rawValue)") { action in
                source.flatMap { ChangeOwner(action, of: step, in: stage, from: $0) }
            }
        }
    }

    /// Runs an action, and records what it changes. It runs even if that cannot be recorded, as on a full disk.
    func run(_ owner: ChangeOwner) async throws {
        var runner = self
        runner.isBooted = !owner.stage.isChroot
        let hasBegun = await record(Originals.begin(owner.id, owner.kind, owner.paths))
        var failure: (any Error)?
        do { try await runner.output(of: owner.action) } catch { failure = error }
        if hasBegun { _ = await record(Originals.end(owner.id, owner.kind, owner.paths, isDone: failure == nil)) }
        if let failure { throw failure }
    }

    private func record(_ action: StageAction) async -> Bool {
        do {
            try await output(of: action)
            return true
        } catch {
            logger.warning("cannot record what a step changes", metadata: ["error": "\(error)"])
            return false
        }
    }

    /// - Parameter occasion: What the step is a part of, for messages.
    func run(
        _ step: StageStep, during occasion: String, owner: (StageAction) -> ChangeOwner? = { _ in nil }
    ) async throws {
        let place = occasion + (step.name.map { ", step \"\($0.prefix(100))\"" } ?? "")
        do {
            for condition in step.conditions where try await !holds(condition) { return }
            logger.info("running a step", metadata: ["step": "\(place)"])
            for action in step.actions {
                if let owner = owner(action) { try await run(owner) } else { try await output(of: action) }
            }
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
