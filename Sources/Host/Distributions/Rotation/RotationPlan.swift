public import HostStateMachine

/// The steps that give a node the CAs and keys of a point in a `CARotation`. None is due if the node has them already.
public struct RotationPlan: Sendable, Hashable {
    /// Holds from the first change of a file until the last step.
    public var isUnfinished: HostCondition
    /// The steps before the node's other configuration. They change the files, and restart what reads them.
    public var first: [HostStep]
    /// The steps after that configuration. They need a running cluster.
    public var last: [HostStep]
}
