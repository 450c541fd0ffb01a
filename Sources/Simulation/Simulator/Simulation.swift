import ClusterControllers
import ControlLoop
import CorbelAPI

/// One run of the simulator: a safety phase with faults, in which no invariant may be violated, and then a liveness
/// phase without faults, in which the world has to converge.
public struct Simulation: Sendable {
    private let script: Script
    private let configuration: SimulationConfiguration
    private let keepsTrace: Bool

    /// Creates a run of the script that `seed` generates.
    ///
    /// - Parameter keepsTrace: Whether to fill ``SimulationResult/trace``.
    public init(seed: UInt64, configuration: SimulationConfiguration = .one, keepsTrace: Bool = false) {
        self.init(Script(drawnFrom: seed, for: configuration), configuration: configuration, keepsTrace: keepsTrace)
    }

    /// Creates a run of a generated or hand-written script.
    public init(_ script: Script, configuration: SimulationConfiguration = .one, keepsTrace: Bool = false) {
        self.script = script
        self.configuration = configuration
        self.keepsTrace = keepsTrace
    }

    /// How long faults stay active after the script's last event.
    private static let aftermath = Duration.seconds(300)
    /// How long after the last event the script waits for the situation of another.
    private static let situationTimeout = Duration.seconds(2 * 3600)
    /// How long the world may then take to converge.
    private static let convergenceTimeout = Duration.seconds(4 * 3600)

    public func run() -> SimulationResult {
        var world = makeWorld()
        var users = SimulatedUsers()
        let start = world.now
        script.write(into: &world)
        runScript(in: &world)
        world.heal()
        let healed = world.now
        while !world.hasConverged, world.violations.isEmpty, world.now - healed < Self.convergenceTimeout {
            world.run(for: .seconds(60)) { $0.hasConverged }
            users.act(in: &world)
        }
        if !world.hasConverged, world.violations.isEmpty {
            let invariant = world.hasLeftovers ? "finalizers finish" : "the world converges once faults end"
            let text = world.convergenceBlockers.joined(separator: "; ")
            world.violations.append(Violation(invariant: invariant, text: text, at: world.now - start))
        }
        if world.violations.isEmpty {
            // Long enough for everything in flight to arrive.
            world.run(for: .seconds(60))
            world.observeConvergence()
            for text in world.missedReconciles {
                let invariant = "after convergence, reconciling again writes nothing"
                world.violations.append(Violation(invariant: invariant, text: text, at: world.now - start))
            }
        }
        if world.violations.isEmpty { world.recordFailuresOfScript() }
        return SimulationResult(
            seed: script.seed, hash: world.trace.hash, trace: world.trace.lines, outcome: world.outcome,
            violations: world.violations,
            coverage: world.coverage, steps: world.steps, simulated: world.now - start)
    }

    private func runScript(in world: inout SimulatedWorld) {
        while !world.isAbandoned {
            let isWaiting = !world.script.pending.isEmpty
            let remaining = world.script.lastEvent + (isWaiting ? Self.situationTimeout : Self.aftermath) - world.now
            if remaining <= .zero { break }
            world.run(for: min(remaining, Self.aftermath))
        }
        if !world.script.pending.isEmpty { world.recordFailuresOfScript() }
    }

    /// Provisioning is the same in every run without faults, so most runs start from a cached, running cluster.
    private func makeWorld() -> SimulatedWorld {
        guard !script.startsBare, var world = running else {
            return SimulatedWorld(seed: script.seed, configuration: configuration, keepsTrace: keepsTrace)
        }
        world.reseed(script.seed, keepsTrace: keepsTrace)
        return world
    }

    /// Removes one line at a time, and returns the shortest script that violates the same invariant; `nil` if the
    /// script violates none.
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

    /// The converged world of a built-in configuration; `nil` for any other configuration.
    private var running: SimulatedWorld? {
        guard configuration.isUnmodified else { return nil }
        switch configuration.clusters {
        case SimulationConfiguration.one.clusters: return Self.one
        case SimulationConfiguration.mixed.clusters: return Self.mixed
        case SimulationConfiguration.dqlite.clusters: return Self.dqlite
        default: return nil
        }
    }

    // A world is a value type, so runs can share these.
    private static let one = running(.one)
    private static let mixed = running(.mixed)
    private static let dqlite = running(.dqlite)

    private static func running(_ configuration: SimulationConfiguration) -> SimulatedWorld {
        var world = SimulatedWorld(seed: 0, configuration: configuration)
        world.run(for: .seconds(3600)) { $0.hasConverged }
        precondition(world.violations.isEmpty && world.hasConverged, "clusters without faults come up")
        world.run(for: .seconds(60))
        return world
    }
}
