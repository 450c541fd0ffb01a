public import Revisions
public import Simulator

/// Rehearses changes in parallel, on all processors. Changes of the same shape are rehearsed once.
public struct ParallelRehearser: Sendable {
    /// The forecasts by the digests of their shapes.
    private var forecasts: [String: Forecast] = [:]

    public init() {}

    /// Returns the forecast of a change.
    ///
    /// - Throws: `RehearsalError` if the simulated cluster cannot be brought up.
    public mutating func forecast(of change: ProposedChange) async throws -> Forecast {
        let shape = ChangeShape(of: change)
        let digest = shape.digest
        if let known = forecasts[digest] { return known.resolving(shape.names).scaled(to: change.precedents) }
        do {
            let forecast = try await Self.rehearse(shape.change)
            forecasts[digest] = forecast
            return forecast.resolving(shape.names).scaled(to: change.precedents)
        } catch let error as RehearsalError {
            throw error.resolving(shape.names)
        }
    }

    private enum Part: Sendable {
        case run(Int, RehearsedRun)
        case trial(Int, Forecast.Trial)
    }

    private static func rehearse(_ change: ProposedChange) async throws -> Forecast {
        let rehearsal = try Rehearsal(of: change)
        let scenarios = rehearsal.scenarios
        return await withTaskGroup(of: Part.self) { group in
            for number in 1...Rehearsal.runs { group.addTask { .run(number, rehearsal.run(number)) } }
            for (index, scenario) in scenarios.enumerated() {
                group.addTask { .trial(index, Forecast.Trial(scenario: scenario, run: rehearsal.run(scenario))) }
            }
            var runs: [Int: RehearsedRun] = [:]
            var trials: [Int: Forecast.Trial] = [:]
            for await part in group {
                switch part {
                case .run(let number, let run): runs[number] = run
                case .trial(let index, let trial): trials[index] = trial
                }
            }
            return Forecast(
                of: change, runs: runs.sorted { $0.key < $1.key }.map(\.value),
                trials: trials.sorted { $0.key < $1.key }.map(\.value))
        }
    }
}
