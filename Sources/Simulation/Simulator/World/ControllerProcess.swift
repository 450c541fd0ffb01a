import ControlLoop
import CorbelAPI

/// A running `ControllerStateMachine`, and the positions of its watches.
struct ControllerProcess: Sendable {
    let incarnation: Int
    var machine: ControllerStateMachine
    /// The revision up to which each kind has been delivered.
    var cursors: [GroupKind: Int] = [:]
    /// Whether a `.watch` event is scheduled.
    var hasPendingDelivery = false
    var tick: Timestamp?

    /// Whether `server` has changed one of `kinds` since the last delivery.
    func isBehind(_ server: SimulatedAPIServer, _ kinds: [GroupKind]) -> Bool {
        kinds.contains { kind in cursors[kind].map { $0 < server.revision(of: kind) } ?? false }
    }
}
