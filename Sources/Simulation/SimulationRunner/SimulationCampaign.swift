import CorbelAPI
public import Effects
public import Simulator

/// Runs many seeds in parallel, and records their results in the order of the seeds.
public struct SimulationCampaign: Sendable {
    /// The number of seeds that run at the same time. The runtime has a thread for each processor.
    private static let concurrency = 8
    private static let reportInterval = Duration.seconds(5)

    private let seeds: ClosedRange<UInt64>
    private let world: SimulationWorld
    private let runsTwice: Bool
    private let limit: Duration?
    private let checkpoint: SimulationCheckpoint?
    private let time: any TimeSource
    private let progress: @Sendable (String) -> Void

    /// - Parameters:
    ///   - runsTwice: Whether each seed runs twice, and both runs must be identical.
    ///   - limit: The time after which no further seed is started.
    ///   - checkpoint: Records the progress, so that a later run continues from there.
    public init(
        seeds: ClosedRange<UInt64>, world: SimulationWorld, runsTwice: Bool, limit: Duration?,
        checkpoint: SimulationCheckpoint?, time: any TimeSource, progress: @escaping @Sendable (String) -> Void
    ) {
        self.seeds = seeds
        self.world = world
        self.runsTwice = runsTwice
        self.limit = limit
        self.checkpoint = checkpoint
        self.time = time
        self.progress = progress
    }

    /// Runs the seeds that the checkpoint does not have yet, and returns the results of all.
    ///
    /// - Throws: `UserFacingError` if the checkpoint belongs to another campaign.
    public func run() async throws -> SimulationReport {
        let previous = try await checkpoint?.read(world: world, first: seeds.lowerBound) ?? SimulationReport()
        let done = UInt64(previous.runs)
        guard done <= seeds.upperBound - seeds.lowerBound else { return previous }
        if done > 0 { progress("continuing with seed \(seeds.lowerBound + done)") }
        return try await run(from: seeds.lowerBound + done, after: previous)
    }

    private func save(_ report: SimulationReport) async throws {
        try await checkpoint?.write(report, world: world, first: seeds.lowerBound)
    }

    private func run(from first: UInt64, after previous: SimulationReport) async throws -> SimulationReport {
        var report = previous
        var outOfOrder: [UInt64: SimulationResult] = [:]
        let start = time.uptime
        var lastReport = start
        try await withThrowingTaskGroup(of: SimulationResult.self) { group in
            var next: UInt64? = first
            func startNext() {
                guard let seed = next, limit.map({ time.uptime - start < $0 }) ?? true else { return }
                next = seed < seeds.upperBound ? seed + 1 : nil
                group.addTask { world.run(seed: seed, twice: runsTwice) }
            }
            for _ in 0..<Self.concurrency { startNext() }
            var expected = first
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
        let all = seeds.upperBound == .max ? "" : " of \(seeds.count)"
        let seconds = max(1, elapsed.components.seconds)
        let hourly = Int64(report.runs - previous) * 3600 / seconds
        return "\(report.runs)\(all) seeds, \(hourly) per hour, \(report.failures.count) violated an invariant"
    }
}
