import ControlLoop
import CorbelAPI
import ClusterControllers

/// One run: a safety phase under faults, in which no invariant may be broken, followed by a phase in which the world has
/// healed and everything must come to rest.
public struct Simulation: Sendable {
    private let script: Script
    private let configuration: SimulationConfiguration
    private let keepsTrace: Bool

    /// - Parameter keepsTrace: Whether the story is recorded line by line.
    public init(seed: UInt64, configuration: SimulationConfiguration = .one, keepsTrace: Bool = false) {
        self.init(Script(drawnFrom: seed, for: configuration), configuration: configuration, keepsTrace: keepsTrace)
    }

    /// Creates a run of a script, drawn or written.
    public init(_ script: Script, configuration: SimulationConfiguration = .one, keepsTrace: Bool = false) {
        self.script = script
        self.configuration = configuration
        self.keepsTrace = keepsTrace
    }

    /// How long the world continues after the last event of the script before everything heals, and how long it may
    /// then take to come to rest.
    private static let aftermath = Duration.seconds(300)
    private static let convergence = Duration.seconds(4 * 3600)

    /// - Parameter twice: Whether to run a second time, to check the invariant that nothing but the seed decides.
    public func run(twice: Bool) -> SimulationResult {
        var result = run()
        if twice, run() != result {
            let text = "a second run of the same seed left a different trace"
            result.violations.append(Violation(invariant: "the seed determines everything", text: text, at: result.simulated))
        }
        return result
    }

    public func run() -> SimulationResult {
        var world = begin()
        var users = SimulatedUsers()
        let start = world.now
        script.write(into: &world)
        world.run(for: script.length + Self.aftermath)
        world.heal()
        let healed = world.now
        while !world.hasConverged, world.violations.isEmpty, world.now - healed < Self.convergence {
            world.run(for: .seconds(60)) { $0.hasConverged }
            users.act(in: &world)
        }
        if !world.hasConverged, world.violations.isEmpty {
            let invariant = world.hasLeftovers ? "finalizers finish" : "a world that has healed comes to rest"
            let text = world.obstacles.joined(separator: "; ")
            world.violations.append(Violation(invariant: invariant, text: text, at: world.now - start))
        }
        if world.violations.isEmpty {
            // Long enough for everything in flight to arrive.
            world.run(for: .seconds(60))
            world.observeRest()
            for text in world.restless {
                let invariant = "at rest, reconciling everything again writes nothing"
                world.violations.append(Violation(invariant: invariant, text: text, at: world.now - start))
            }
        }
        return SimulationResult(
            seed: script.seed, hash: world.trace.hash, story: world.trace.lines, outcome: world.outcome,
            violations: world.violations,
            coverage: world.coverage, steps: world.steps, simulated: world.now - start)
    }

    /// Most runs begin with a running cluster, since it comes up in the same way in all of them. The others begin with
    /// bare machines, and with faults before there is a cluster.
    private func begin() -> SimulatedWorld {
        guard !script.beginsBare, var world = running else {
            return SimulatedWorld(seed: script.seed, configuration: configuration, keepsTrace: keepsTrace)
        }
        world.begin(anew: script.seed, keepsTrace: keepsTrace)
        return world
    }

    /// Returns the shortest script that still breaks the same invariant as this one, found by leaving out one line after the
    /// other; `nil` if this one breaks none.
    public func shrunk() -> Script? {
        guard let invariant = run().violations.first?.invariant else { return nil }
        var shortest = script
        var index = 0
        while index < shortest.size {
            let shorter = shortest.without(index)
            let result = Simulation(shorter, configuration: configuration).run()
            if result.violations.first?.invariant == invariant { shortest = shorter } else { index += 1 }
        }
        return shortest
    }

    /// The clusters of a world as shipped, soon after they came up; `nil` for any other world.
    private var running: SimulatedWorld? {
        guard configuration.isShipped else { return nil }
        switch configuration.clusters {
        case SimulationConfiguration.one.clusters: return Self.one
        case SimulationConfiguration.mixed.clusters: return Self.mixed
        default: return nil
        }
    }

    // A world is a value: each is created once, on first use.
    private static let one = running(.one)
    private static let mixed = running(.mixed)

    private static func running(_ configuration: SimulationConfiguration) -> SimulatedWorld {
        var world = SimulatedWorld(seed: 0, configuration: configuration)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        precondition(world.violations.isEmpty && world.hasConverged, "clusters without faults come up")
        world.run(for: .seconds(60))
        return world
    }
}

/// The result of a run.
public struct SimulationResult: Sendable, Hashable {
    public var seed: UInt64
    /// A hash of everything that happened, which is equal for equal seeds.
    public var hash: UInt64
    /// The story line by line, if requested.
    public var story: [String]
    /// The phases of the updates and what each host runs, one line each.
    public var outcome: [String]
    public var violations: [Violation]
    public var coverage: Coverage
    /// The number of events that have happened.
    public var steps: Int
    /// The time that has passed in the world.
    public var simulated: Duration
}

extension SimulatedWorld {
    var outcome: [String] {
        sites.flatMap { site in
            let updates = site.plane.snapshot.list(ClusterUpdate.self).map { "\($0.name) \($0.phase.rawValue)" }
            let hosts = site.plane.snapshot.list(HostMachine.self).map { host in
                guard let running = host.running else { return "\(host.hostName) runs nothing" }
                return "\(host.hostName) runs \(running.osVersion), Kubernetes \(running.kubernetesVersion)"
            }
            return updates + hosts
        }
    }
}
