import ControlLoop
import CorbelAPI

/// Every wait has a `message` and an `unblockedBy`.
struct WaitExplanationInvariant: Invariant {
    let name = "every wait is explained"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .waits(let key, let waits) = observation else { return [] }
        return waits.filter { $0.message.isEmpty || $0.unblockedBy.isEmpty }
            .map { "\(key.reconciler) waits at \(key.key) without a complete explanation: \($0.message)" }
    }
}
