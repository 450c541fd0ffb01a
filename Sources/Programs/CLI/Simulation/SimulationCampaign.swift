import CorbelAPI
import Effects
import Simulator

/// Runs many seeds in parallel, and records their results in the order of the seeds.
struct SimulationCampaign: Sendable {
    /// The number of seeds that run at the same time. The runtime has a thread for each processor.
    private static let concurrency = 8
    private static let reportInterval = Duration.seconds(5)

    let seeds: ClosedRange<UInt64>
    let world: SimulationWorld
    /// Whether each seed runs twice, and both runs must be identical.
    var runsTwice = false
    /// The time after which no further seed is started.
    var limit: Duration?
    let time: any TimeSource
    let progress: @Sendable (String) -> Void
    /// Saves the progress of the campaign, so that a later run can resume it.
    var save: @Sendable (SimulationReport) async throws -> Void = { _ in }

    /// - Parameter previous: The results of the seeds before these.
    func run(after previous: SimulationReport = SimulationReport()) async throws -> SimulationReport {
        var report = previous
        var outOfOrder: [UInt64: SimulationResult] = [:]
        let start = time.uptime
        var lastReport = start
        try await withThrowingTaskGroup(of: SimulationResult.self) { group in
            var next: UInt64? = seeds.lowerBound
            func startNext() {
                guard let seed = next, limit.map({ time.uptime - start < $0 }) ?? true else { return }
                next = seed < seeds.upperBound ? seed + 1 : nil
                group.addTask { Simulation(seed: seed, configuration: world.configuration).run(twice: runsTwice) }
            }
            for _ in 0..<Self.concurrency { startNext() }
            var expected = seeds.lowerBound
            while let result = try await group.next() {
                try Task.checkCancellation()
                outOfOrder[result.seed] = result
                while let following = outOfOrder.removeValue(forKey: expected) {
                    report.record(following)
                    if !following.violations.isEmpty { progress(report.line(of: following)) }
                    expected += 1
                }
                if time.uptime - lastReport >= Self.reportInterval {
                    lastReport = time.uptime
                    progress(text(of: report, after: time.uptime - start, previous: previous.runs))
                    try await save(report)
                }
                startNext()
            }
        }
        report.elapsed = time.uptime - start
        try await save(report)
        return report
    }

    private func text(of report: SimulationReport, after elapsed: Duration, previous: Int) -> String {
        let all = seeds.upperBound == .max ? "" : " of \(seeds.count + previous)"
        let seconds = max(1, elapsed.components.seconds)
        let hourly = Int64(report.runs - previous) * 3600 / seconds
        return "\(report.runs)\(all) seeds, \(hourly) per hour, \(report.failures.count) violated an invariant"
    }
}
