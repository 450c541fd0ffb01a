import CorbelAPI

/// Identifies the leader that assigned a task. A host refuses a task whose token is lower than the highest that it has
/// seen. A higher epoch outranks any number of lease transitions.
public struct FencingToken: Sendable, Hashable, Comparable {
    public var epoch: Int
    public var leaseTransitions: Int

    public init(epoch: Int = 0, leaseTransitions: Int = 0) {
        self.epoch = epoch
        self.leaseTransitions = leaseTransitions
    }

    init(of task: HostTask) {
        self.init(epoch: task.epoch, leaseTransitions: task.leaseTransitions)
    }

    public static func < (left: FencingToken, right: FencingToken) -> Bool {
        (left.epoch, left.leaseTransitions) < (right.epoch, right.leaseTransitions)
    }
}
