import CorbelAPI
public import Effects
import Planning
public import Revisions

/// Runs each rehearsal in a child process, `corbel rehearse`, so that it cannot crash the hub, and at a low priority
/// unless it is urgent. Forecasts are cached by ``ChangeShape``, because one profile change may affect a thousand
/// clusters in the same way.
public final class ProgramRehearser: UpdateRehearser {
    /// The path of `corbel`.
    public let program: String
    let commands: any CommandRunner
    /// The time after which a rehearsal is aborted.
    private static let timeout = Duration.seconds(900)

    /// Forecasts by the digest of their shape.
    private let cache = SharedCache<String, JSONValue>(limit: 64 << 20)

    public init(program: String, commands: any CommandRunner) {
        self.program = program
        self.commands = commands
    }

    public func knownOutcome(of change: ProposedChange) -> RehearsalOutcome? {
        let shape = ChangeShape(of: change)
        return cache[shape.digest].map { .forecast(shape.names.resolving($0)) }
    }

    public func rehearse(_ change: ProposedChange, isUrgent: Bool = false) async throws -> RehearsalOutcome {
        if let known = knownOutcome(of: change) { return known }
        let shape = ChangeShape(of: change)
        switch try await outcome(of: shape.change, isUrgent: isUrgent) {
        case .forecast(let forecast):
            cache.insert(forecast, bytes: forecast.footprint, for: shape.digest)
            return .forecast(shape.names.resolving(forecast))
        case .refused(let failure):
            return .refused(ForecastFailure(failure.reason, shape.names.resolving(failure.message)))
        }
    }

    private func outcome(of change: ProposedChange, isUrgent: Bool) async throws -> RehearsalOutcome {
        let command = Command(
            program, ["rehearse", "--background"] + (isUrgent ? ["--urgent"] : []), input: change.json.encoded,
            outputLimit: 4 << 20,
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
