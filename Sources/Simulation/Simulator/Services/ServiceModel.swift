import CorbelAPI

/// A small world around the decisions of one service of the agent. These services do not depend on rollouts, and need
/// steps of a tenth of a second or runs of many hours, so each has a world of its own.
protocol ServiceModel {
    /// The time between two steps.
    static var interval: Duration { get }
    /// How long faults occur, and how long the world may then take to settle.
    static var phases: (faults: Duration, calm: Duration) { get }

    init(_ run: inout ServiceRun)
    mutating func injectFault(_ run: inout ServiceRun)
    /// Lets the hosts act, and reports violated invariants to `run`.
    mutating func step(_ run: inout ServiceRun)
    /// What is not as it should be after the faults have ended; `nil` if all is.
    func disorder(_ run: ServiceRun) -> String?
}

/// The clock, the chance and the findings of a run of the world `services`.
struct ServiceRun {
    private static let start = Timestamp(seconds: 1_800_000_000)

    var rng: SeededGenerator
    private(set) var now = start
    private var trace: Trace
    private var violations: [Violation] = []
    private var steps = 0

    /// The time since the start, as a host's uptime.
    var elapsed: Duration { now - Self.start }

    init(seed: UInt64, keepsTrace: Bool) {
        rng = SeededGenerator(seed: seed)
        trace = Trace(from: Self.start, keepsLines: keepsTrace)
    }

    static func result(ofSeed seed: UInt64, keepsTrace: Bool) -> SimulationResult {
        var run = ServiceRun(seed: seed, keepsTrace: keepsTrace)
        run.simulate(EndpointModel.self)
        run.simulate(HubMembersModel.self)
        run.simulate(SnapshotModel.self)
        run.simulate(SiteTrialModel.self)
        run.simulate(FencingModel.self)
        return SimulationResult(
            seed: seed, hash: run.trace.hash, trace: run.trace.lines, outcome: [], violations: run.violations,
            coverage: Coverage(), steps: run.steps, simulated: run.elapsed)
    }

    private mutating func simulate<Model: ServiceModel>(_: Model.Type) {
        var model = Model(&self)
        let calm = now + Model.phases.faults
        while violations.isEmpty, now < calm + Model.phases.calm {
            now = now + Model.interval
            steps += 1
            if now < calm { model.injectFault(&self) }
            model.step(&self)
        }
        if violations.isEmpty, let disorder = model.disorder(self) {
            require(false, "the world converges once faults end", disorder)
        }
    }

    mutating func log(_ line: String) {
        trace.append(line, at: now)
        trace.mix(line, at: now)
    }

    mutating func require(_ holds: Bool, _ invariant: String, _ text: @autoclosure () -> String) {
        if !holds { violations.append(Violation(invariant: invariant, text: text(), at: elapsed)) }
    }

    /// Returns the end of an outage that starts now.
    mutating func end(after range: ClosedRange<Duration>) -> Timestamp { now + rng.duration(range) }
}
