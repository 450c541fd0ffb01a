import ControlLoop
import CorbelAPI

/// Reconcilers do not fight over a host's task. If they did, they would replace it every few seconds and no task would
/// finish.
struct TaskChurnInvariant: Invariant {
    let name = "reconcilers do not fight over a host's task"
    private static let period = Duration.seconds(600)
    /// More tasks than a host legitimately gets in `period`, including retries.
    private static let limit = 80

    private struct Count {
        var since: Timestamp
        var changes = 0
        var task = ""
    }

    private var counts: [ObjectKey: Count] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .write(.update(let object), _, let author) = observation,
            object.groupKind == HostMachine.groupKind, let task = HostMachine(json: object.json).task
        else { return [] }
        var count = counts[object.key] ?? Count(since: world.now)
        guard task.id != count.task else { return [] }
        if world.now - count.since >= Self.period { (count.since, count.changes) = (world.now, 0) }
        let before = count.task
        count.task = task.id
        count.changes += 1
        counts[object.key] = count
        guard count.changes == Self.limit else { return [] }
        return ["\(author) gives \(object.name) \(task.id) instead of \(before), task \(Self.limit) within minutes"]
    }
}
