/// The worlds that `corbel sim` knows by name.
public enum SimulationWorld: String, Sendable, CaseIterable {
    case one, mixed, dqlite, cloud
    /// The virtual IP, the members of a local hub, snapshots and network trials.
    case services

    /// The clusters of the world; `nil` if it has none, and so no scripts either.
    public var configuration: SimulationConfiguration? {
        switch self {
        case .one: .one
        case .mixed: .mixed
        case .dqlite: .dqlite
        case .cloud: .cloud
        case .services: nil
        }
    }

    /// - Parameters:
    ///   - twice: Whether to run a second time, to check that the run is deterministic.
    ///   - keepsTrace: Whether to fill ``SimulationResult/trace``.
    public func run(seed: UInt64, twice: Bool = false, keepsTrace: Bool = false) -> SimulationResult {
        func once() -> SimulationResult {
            guard let configuration else { return ServiceRun.result(ofSeed: seed, keepsTrace: keepsTrace) }
            return Simulation(seed: seed, configuration: configuration, keepsTrace: keepsTrace).run()
        }
        return twice ? .checkingDeterminism(of: once) : once()
    }
}
