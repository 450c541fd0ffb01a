/// A property that must hold throughout a run. An invariant checks the actual state of the world, not the state that
/// reconcilers or agents have observed.
protocol Invariant: Sendable {
    var name: String { get }
    /// Returns a message for each violation.
    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String]
    /// Returns a message for each violation in a world that has converged.
    func checkConverged(_ world: SimulatedWorld) -> [String]
}

extension Invariant {
    func checkConverged(_ world: SimulatedWorld) -> [String] { [] }
}

/// A violation of an invariant.
public struct Violation: Sendable, Hashable {
    public var invariant: String
    public var text: String
    /// The time since the start of the run.
    public var at: Duration
}

enum Invariants {
    static let all: [any Invariant] = [
        GoodSlotInvariant(), RetryInvariant(), DisruptionInvariant(), QuorumInvariant(), BudgetInvariant(),
        OrderInvariant(), SingleOwnerInvariant(),
        ForceDetachInvariant(), ApprovalInvariant(), WaitExplanationInvariant(), WaitAccuracyInvariant(),
        EvidenceInvariant(), ReachabilityInvariant(), AcknowledgementInvariant(),
        PivotLossInvariant(), JoinInvariant(), CertificateInvariant(), SerialRenewalInvariant(), TaskChurnInvariant(),
        SchemaInvariant(), FleetRolloutInvariant(), HoldInvariant(),
    ]

    /// The others take a host's name for one machine, with one disk and one history.
    static let withProvider: [any Invariant] = [
        InstanceInvariant(), QuorumInvariant(), BudgetInvariant(), SingleOwnerInvariant(), JoinInvariant(),
        WaitExplanationInvariant(), SchemaInvariant(),
    ]
}
