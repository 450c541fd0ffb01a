/// What the number of a datastore's voters means for its availability. All rules about the size of a control plane
/// follow from this.
public enum Redundancy: Sendable, Hashable {
    /// At most one voter. Its host can go down, but the cluster goes down with it.
    case single
    /// Two voters. Neither can go down, because the quorum needs both.
    case interdependent
    /// The quorum survives the loss of a voter.
    case faultTolerant

    /// The smallest control plane that is `faultTolerant`.
    public static let faultTolerantSize = 3
    /// The sizes that a control plane may be given. An even number of voters tolerates no more faults than one fewer.
    public static let supportedSizes = [1, 3, 5]

    public init(voters: Int) {
        self = voters >= Self.faultTolerantSize ? .faultTolerant : voters > 1 ? .interdependent : .single
    }

    /// Whether a change of size gives up fault tolerance, which is never allowed.
    public static func isLost(from size: Int, to desiredSize: Int) -> Bool {
        Self(voters: size) == .faultTolerant && Self(voters: desiredSize) != .faultTolerant
    }

    /// Whether a control plane has to reach its desired size before it can be updated. That change of membership must
    /// then not wait for the update.
    public static func requiresResize(from size: Int, to desiredSize: Int) -> Bool {
        Self(voters: size) != .faultTolerant && size != desiredSize
    }
}
