import ControlLoop
import CorbelAPI
import HostStateMachine

/// An event that invariants check, just before or after it happens.
enum Observation {
    /// A reconciler, an agent, the link or the pivot's importer is about to write.
    case write(Mutation, APIServerID, author: String)
    /// An API server has acknowledged a write: the object as stored, or `nil` if it is gone.
    case wrote(Unstructured?, Mutation, APIServerID, author: String)
    /// An API server has acknowledged a user's write: the object as stored.
    case acknowledged(Unstructured, APIServerID)
    /// A backup has replaced the hub.
    case restored
    case waits(ControllerStateMachine.WorkKey, [Wait])
    /// An agent reports something new about its host.
    case reports(host: Int, HostReport)
    /// Sent every few seconds for each site.
    case timePassed(site: Int)
    /// A host is about to take its services down, by its own agent's action.
    case goesDown(host: Int)
    /// A host is about to become a member.
    case joins(host: Int)
    /// A host is about to be reset.
    case resets(host: Int)
    /// A host is about to renew its Kubernetes certificates.
    case renews(host: Int)
    /// A member of etcd is about to be removed.
    case removesMember(Int)
    case writesSlot(host: Int, slot: Slot, digest: String)
    /// A host starts to upgrade Kubernetes.
    case upgrades(host: Int, to: String)
    case writesVariables(host: Int, BootWrite, isCommit: Bool)
    /// A step has ended with an error; it may have done its work nevertheless.
    case failed(host: Int, FallibleStep)
    case booted(host: Int)
    /// A host has booted so many times in a row without an agent that an operator would have to go there.
    case bricked(host: Int)
}
