import ControlLoop
import CorbelAPI
import HostStateMachine

/// Something that has just happened or is about to, as far as it may matter to an invariant.
enum Observation {
    /// A reconciler, an agent, the link or the pivot's importer is about to write.
    case write(Mutation, PlaneID, author: String)
    /// A plane has confirmed a write: the object as it is stored now, `nil` if it is gone.
    case wrote(Unstructured?, Mutation, PlaneID, author: String)
    /// A plane has confirmed a user's write: the object as it is stored now.
    case acknowledged(Unstructured, PlaneID)
    /// A backup has replaced the hub.
    case restored
    case waits(ControllerStateMachine.WorkKey, [Wait])
    /// An agent reports something new about its host.
    case reports(host: Int, HostReport)
    /// Some time has passed at a site.
    case passes(site: Int)
    /// A host is about to take its services down, by its own agent's action.
    case goesDown(host: Int)
    /// A host is about to become a member.
    case joins(host: Int)
    /// A host is about to leave its cluster, and to lose everything that it has of it.
    case resets(host: Int)
    /// A host is about to renew its Kubernetes certificates.
    case renews(host: Int)
    /// A member of etcd is about to be removed.
    case removesMember(Int)
    case writesSlot(host: Int, slot: Slot, digest: String)
    /// A host begins to upgrade Kubernetes.
    case upgrades(host: Int, to: String)
    case writesVariables(host: Int, BootWrite, isCommit: Bool)
    /// A step has ended with an error; it may have done its work nevertheless.
    case failed(host: Int, FallibleStep)
    case booted(host: Int)
    /// A host has booted so many times in a row without an agent that an operator would have to go there.
    case bricked(host: Int)
}

/// Observes a world and reports what must not happen. Invariants are independent of what they judge: they know the actual
/// state of the world, and nothing of what a reconciler or an agent believes.
protocol Invariant: Sendable {
    var name: String { get }
    /// Returns what the observation violates, as sentences; usually nothing.
    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String]
    /// Returns what a world violates that has healed and come to rest, as sentences; usually nothing.
    func atRest(in world: SimulatedWorld) -> [String]
}

extension Invariant {
    func atRest(in world: SimulatedWorld) -> [String] { [] }
}

/// A broken invariant.
public struct Violation: Sendable, Hashable {
    public var invariant: String
    public var text: String
    /// The time since the start of the run.
    public var at: Duration
}

enum Invariants {
    static let all: [any Invariant] = [
        GoodSlotInvariant(), RetryInvariant(), DisruptionInvariant(), QuorumInvariant(), BudgetInvariant(), OrderInvariant(), OnePlaneInvariant(),
        GivenUpSiteInvariant(), ApprovalInvariant(), WaitInvariant(), TrueWaitInvariant(), EvidenceInvariant(), SilenceInvariant(), AcknowledgementInvariant(),
        PivotLossInvariant(), JoinInvariant(), CertificateInvariant(), OneRenewalInvariant(), TaskInvariant(), SchemaInvariant(),
    ]
}
