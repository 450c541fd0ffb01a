import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import Logging
import PKI
import SiteServices

/// Runs the steps of a distribution, one after the other.
struct StepRunner: Sendable {
    let effects: HostEffects
    let conditions: ConditionChecker
    let logger: Logger

    /// - Throws: The ``HostFailure`` of the first failed step that is not allowed to fail; `CancellationError` if the
    ///   agent shuts down during an optional step.
    func run(_ steps: [HostStep]) async throws {
        for step in steps {
            guard try await isDue(step) else { continue }
            logger.info("running a step", metadata: ["step": "\(step.name)"])
            let start = effects.time.uptime
            defer { logger.record(step: step.name, lasting: effects.time.uptime - start) }
            do {
                try await run(step.operation)
            } catch let failure as HostFailure where step.mayFail {
                // A step that the agent's shutdown interrupts has not failed.
                try Task.checkCancellation()
                logger.notice("an optional step failed", metadata: ["step": "\(step.name)", "error": "\(failure)"])
            } catch let failure as HostFailure {
                let isClusterAtFault = step.clusterErrors.contains { failure.message.contains($0) }
                let kind = step.startErrors.contains { failure.message.contains($0) } ? .startFailed : failure.kind
                throw HostFailure(isClusterAtFault ? .unavailable : kind, "\(step.name): \(failure.message)")
            }
        }
    }

    /// Returns whether one of the steps would run now.
    func isDue(anyOf steps: some Sequence<HostStep>) async throws -> Bool {
        for step in steps where try await isDue(step) { return true }
        return false
    }

    private func isDue(_ step: HostStep) async throws -> Bool {
        if try await isDone(step) { return false }
        for condition in step.onlyIf where try await !conditions.holds(condition) { return false }
        guard step.gracePeriod > .zero else { return true }
        logger.info(
            "waiting for the grace period of a step",
            metadata: ["step": "\(step.name)", "gracePeriod": "\(step.gracePeriod.goNotation)"])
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
            case .writeKey(let file, let placeholder):
                let text = file.text.replacing(placeholder, with: Base64.encode(effects.random.bytes(32)))
                try await run(.writeFile(HostFile(path: file.path, text: text, mode: file.mode)))
            case .concatenate(let paths, let target):
                var content: [UInt8] = []
                for path in paths { content += try await effects.files.read(path, limit: 1 << 20) }
                try await effects.files.writeDurably(target, content, mode: 0o644)
            case .copyFirstCertificate(let path, let target):
                let bundle = PEM(bytes: try await effects.files.read(path, limit: 1 << 20))
                try await effects.files.writeDurably(target, bundle.blocks.first?.bytes ?? [], mode: 0o644)
            case .set(let field, let value, let path): try await set(field, to: value, inKubeconfig: path)
            case .rewriteSecrets(let generation):
                guard let administrator = try await conditions.site.unmappedAdministrator() else {
                    throw HostFailure(.notFound, "the host has no kubeconfig of the administrator")
                }
                try await administrator.rewriteSecrets(generation: generation)
            case .makeDirectory(let path, let mode): try await effects.files.makeDirectory(path, mode: UInt16(mode))
            case .remove(let path): try await effects.files.remove(path)
            case .run(let words, let timeout): try await command(words, timeout)
            case .shell(let script, let timeout): try await command(["sh", "-c", script], timeout)
            case .startService(let name): try await effects.services.start(name)
            case .stopService(let name): try await effects.services.stop(name)
            case .restartService(let name): try await effects.services.restart(name)
            case .waitFor(let condition, let timeout): try await wait(for: condition, timeout)
            case .confirmVersion(let program, let version): try await confirm(version, of: program)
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

    private func set(_ field: String, to value: String, inKubeconfig path: String) async throws {
        let text = String(repairing: try await effects.files.read(path, limit: 1 << 20))
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map { line -> String in
            let indentation = line.prefix { $0 == " " }
            return line.hasPrefix("\(indentation)\(field): ") ? "\(indentation)\(field): \(value)" : String(line)
        }
        try await effects.files.writeDurably(path, Array(lines.joined(separator: "\n").utf8), mode: 0o600)
    }

    private func confirm(_ version: String, of program: String) async throws {
        let found = try await conditions.version(of: program)
        guard ConditionChecker.isBuild(found, of: version) else {
            throw HostFailure(.invalid, "the OS image has \(program) \(found), but the revision requires \(version)")
        }
    }

    /// Waits until a condition holds. The timeout counts uptime.
    private func wait(for condition: HostCondition, _ timeout: Duration) async throws {
        let deadline = effects.time.uptime + timeout
        while try await !conditions.holds(condition) {
            guard effects.time.uptime < deadline else {
                // Other pods provide the pod network, so its absence is attributed to the cluster.
                let kind: HostFailure.Kind = await conditions.lacksOnlyNetwork(condition) ? .unavailable : .timeout
                throw HostFailure(kind, "timed out after \(timeout.goNotation) waiting until \(condition.summary)")
            }
            try await effects.time.sleep(for: .milliseconds(500))
        }
    }
}

extension Logger {
    /// Logs how long a step has taken, if that is at least a second.
    func record(step: @autoclosure () -> String, lasting duration: Duration) {
        guard duration >= .seconds(1) else { return }
        info("a step has ended", metadata: ["step": "\(step())", "seconds": "\(duration.components.seconds)"])
    }
}
