/// The worlds that `corbel sim` knows by name.
public enum SimulationWorld: String, Sendable, CaseIterable {
    case one, mixed, dqlite, cloud

    public var configuration: SimulationConfiguration {
        switch self {
        case .one: .one
        case .mixed: .mixed
        case .dqlite: .dqlite
        case .cloud: .cloud
        }
    }
}
