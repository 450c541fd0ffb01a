import CorbelAPI
import Effects
import HostStateMachine
import Logging

/// Runs the steps of a distribution or of the user's stages, one after the other.
struct StepRunner: Sendable {
    let effects: HostEffects
    let conditions: ConditionChecker
    let logger: Logger

    /// - Throws: The ``HostFailure`` of the first failed step that is not allowed to fail; `CancellationError` if the
    ///   agent ends during a step that is.
    func run(_ steps: [HostStep]) async throws {
        for step in steps {
            guard try await isDue(step) else { continue }
            logger.info("step: \(step.name)")
            do {
                try await run(step.operation)
            } catch let failure as HostFailure where step.mayFail {
                // The end of the agent interrupts a step, which is no failure.
                try Task.checkCancellation()
                logger.notice("step: \(step.name) failed, which is allowed: \(failure.message)")
            } catch let failure as HostFailure {
                let isClusterAtFault = step.clusterErrors.contains { failure.message.contains($0) }
                throw HostFailure(isClusterAtFault ? .unavailable : failure.kind, "\(step.name): \(failure.message)")
            }
        }
    }

    private func isDue(_ step: HostStep) async throws -> Bool {
        if try await isDone(step) { return false }
        for condition in step.onlyIf where try await !conditions.holds(condition) { return false }
        guard step.gracePeriod > .zero else { return true }
        logger.info("waiting up to \(step.gracePeriod) before the step: \(step.name)")
        let deadline = effects.time.uptime + step.gracePeriod
        while effects.time.uptime < deadline {
            try await effects.time.sleep(for: .seconds(1))
            if try await isDone(step) { return false }
        }
        return true
    }

    private func isDone(_ step: HostStep) async throws -> Bool {
        for condition in step.unless where try await conditions.holds(condition) { return true }
        return false
    }

    private func run(_ operation: HostStep.Operation) async throws {
        try await HostFailure.mapping {
            switch operation {
            case .writeFile(let file):
                try await effects.files.makeDirectory(file.path.parentDirectory, mode: 0o755)
                try await effects.files.writeDurably(file.path, file.content, mode: UInt16(file.mode))
                if let owner = file.owner { try await command(["chown", owner, file.path]) }
            case .concatenate(let paths, let target):
                var content: [UInt8] = []
                for path in paths { content += try await effects.files.read(path, limit: 1 << 20) }
                try await effects.files.writeDurably(target, content, mode: 0o644)
            case .setServer(let url, let path): try await setServer(url, inKubeconfig: path)
            case .makeDirectory(let path, let mode): try await effects.files.makeDirectory(path, mode: UInt16(mode))
            case .remove(let path): try await effects.files.remove(path)
            case .run(let words, let timeout): try await command(words, timeout)
            case .shell(let script, let timeout): try await command(["sh", "-c", script], timeout)
            case .startService(let name): try await effects.services.start(name)
            case .stopService(let name): try await effects.services.stop(name)
            case .restartService(let name): try await effects.services.restart(name)
            case .waitFor(let condition, let timeout): try await wait(for: condition, timeout)
            case .confirmKubelet(let version): try await confirmKubelet(version)
            case .setHostname(let name): try await command(["hostnamectl", "set-hostname", name])
            case .ensureUser(let user): try await UserAccounts(effects: effects).ensure(user)
            case .authorizeKeys(let user, let keys): try await UserAccounts(effects: effects).authorize(keys, for: user)
            }
        }
    }

    private func command(_ words: [String], _ timeout: Duration = HostStep.commandTimeout) async throws {
        guard let program = words.first else { throw HostFailure(.invalid, "an empty command") }
        let result = try await effects.commands.run(Command(program, Array(words.dropFirst()), timeout: timeout))
        guard result.isSuccess else {
            throw HostFailure(.commandFailed, "\(program) ended with \(result.termination): \(result.failureReason)")
        }
    }

    private func setServer(_ url: String, inKubeconfig path: String) async throws {
        let text = String(decoding: try await effects.files.read(path, limit: 1 << 20), as: UTF8.self)
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map { line -> String in
            let indentation = line.prefix { $0 == " " }
            return line.hasPrefix("\(indentation)server: ") ? "\(indentation)server: \(url)" : String(line)
        }
        try await effects.files.writeDurably(path, Array(lines.joined(separator: "\n").utf8), mode: 0o600)
    }

    private func confirmKubelet(_ version: String) async throws {
        let found = try await conditions.kubeletVersion()
        guard found == version else {
            throw HostFailure(.invalid, "the system has kubelet \(found), but the revision requires \(version)")
        }
    }

    /// Waits until a condition holds. The timeout counts uptime.
    private func wait(for condition: HostCondition, _ timeout: Duration) async throws {
        let deadline = effects.time.uptime + timeout
        while try await !conditions.holds(condition) {
            guard effects.time.uptime < deadline else {
                // The pod network comes from other pods, so a missing one is the fault of neither the host nor its
                // system.
                let kind: HostFailure.Kind = await conditions.lacksOnlyNetwork(condition) ? .unavailable : .timeout
                throw HostFailure(kind, "timed out waiting for \(condition)")
            }
            try await effects.time.sleep(for: .milliseconds(500))
        }
    }
}

extension HostFailure {
    /// Runs `body`, and converts the errors of effects to ``HostFailure``.
    static func mapping<Answer>(_ body: () async throws -> Answer) async throws -> Answer {
        do {
            return try await body()
        } catch let error as EffectError {
            throw HostFailure(Kind(error.code), error.message)
        } catch let error as StatusError {
            // An API server that has just started refuses requests until it has read its roles.
            let isTemporary = error.isTransient || error.reason == .forbidden
            throw HostFailure(isTemporary ? .unavailable : .invalid, error.message)
        } catch is CancellationError {
            throw HostFailure(.cancelled, "the step was cancelled")
        }
    }
}

extension HostFailure.Kind {
    init(_ code: EffectError.Code) {
        self =
            switch code {
            case .noSpace: .noSpace
            case .notFound: .notFound
            case .timeout: .timeout
            case .corrupt: .digestMismatch
            case .invalid: .invalid
            default: .io
            }
    }
}

extension String {
    /// The path up to the last slash; `/` for a path at the root.
    var parentDirectory: String {
        guard let slash = lastIndex(of: "/"), slash != startIndex else { return "/" }
        return String(self[..<slash])
    }
}
