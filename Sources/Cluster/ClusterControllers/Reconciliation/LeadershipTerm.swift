/// The term of the leader that issues tasks. Agents refuse tasks of an older term. At the hub, it is always 0.
public struct LeadershipTerm: Sendable, Hashable {
    public var transitions: Int

    public init(transitions: Int) { self.transitions = transitions }
}
