import CorbelAPI
public import Effects
public import Revisions
import Synchronization

/// Runs each rehearsal in a low-priority child process, `corbel rehearse`, so that it can neither starve nor crash the
/// hub. Forecasts are cached by ``ChangeShape``, because one profile change may affect a thousand clusters in the same
/// way.
public final class ProgramRehearser: UpdateRehearser {
    /// The path of `corbel`.
    public let program: String
    let commands: any CommandRunner
    /// The time after which a rehearsal is aborted.
    private static let timeout = Duration.seconds(900)
    /// The maximum number of cached forecasts.
    private static let cacheLimit = 64

    /// Forecasts by the digest of their shape, oldest first.
    private let cache = Mutex<[(shape: String, forecast: JSONValue)]>([])

    public init(program: String, commands: any CommandRunner) {
        self.program = program
        self.commands = commands
    }

    public func rehearse(_ change: ProposedChange) async throws -> RehearsalOutcome {
        let shape = ChangeShape(of: change)
        let digest = shape.digest
        if let forecast = cache.withLock({ cache in cache.first { $0.shape == digest }?.forecast }) {
            return .forecast(shape.names.resolving(forecast))
        }
        switch try await outcome(of: shape.change) {
        case .forecast(let forecast):
            cache.withLock { cache in
                if cache.count >= Self.cacheLimit { cache.removeFirst() }
                cache.append((digest, forecast))
            }
            return .forecast(shape.names.resolving(forecast))
        case .refused(let failure):
            return .refused(ForecastFailure(failure.reason, shape.names.resolving(failure.message)))
        }
    }

    private func outcome(of change: ProposedChange) async throws -> RehearsalOutcome {
        let command = Command(
            program, ["rehearse", "--background"], input: change.json.encoded, outputLimit: 4 << 20,
            timeout: Self.timeout)
        let result: CommandResult
        do {
            result = try await commands.run(command)
        } catch let error as EffectError where error.code == .timeout {
            return Self.refused(.timedOut, "the rehearsal timed out after \(Self.timeout.goNotation)")
        } catch let error as EffectError {
            return Self.refused(.startFailed, error.message)
        }
        guard result.isSuccess, !result.isTruncated else {
            let errors = String(repairing: result.errorOutput).trimmingLineEnd
            return Self.refused(
                .forecastFailed, errors.isEmpty ? "the rehearsal ended with \(result.termination)" : errors)
        }
        return Self.outcome(result.output)
    }

    private static func outcome(_ output: [UInt8]) -> RehearsalOutcome {
        do {
            let json = try JSONValue(parsing: output)
            if let forecast = json["forecast"] { return .forecast(forecast) }
            if let finding = json["refused"].flatMap(Finding.decodeField) {
                return refused(finding.reason ?? .forecastFailed, finding.message)
            }
            return refused(.forecastFailed, "the rehearsal returned no result")
        } catch {
            return refused(.forecastFailed, "the rehearsal returned no JSON document: \(error)")
        }
    }

    private static func refused(_ reason: Finding.Reason, _ message: String) -> RehearsalOutcome {
        .refused(ForecastFailure(reason, message))
    }
}
