import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import HubSync

/// Only a cluster's owner writes its objects. After the pivot's commit, the hub only deletes them. Before it, the
/// site's reconcilers do not write them.
struct SingleOwnerInvariant: Invariant {
    let name = "only the owner writes a cluster's objects"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .write(let mutation, let server, let author) = observation, author != "pivot",
            let target = mutation.target, PivotBundle.movedKinds.contains(target.kind), isOfCluster(mutation)
        else { return [] }
        switch server {
        case .hub:
            guard let site = site(of: mutation, in: world), world.clusterAtHub(site).isAtSite,
                !isPendingReset(mutation, in: world.clusterAtHub(site))
            else { return [] }
            return ["\(author) writes \(target) at the hub"]
        case .site(let site):
            guard let cluster = world.clusterAtSite(site), !cluster.isAtSite, !author.hasPrefix("agent") else {
                return []
            }
            return ["\(author) writes \(target) at the site before the commit"]
        }
    }

    /// Whether the mutation is for the reset of a released host, which the hub owns.
    private func isPendingReset(_ mutation: Mutation, in cluster: EdgeCluster) -> Bool {
        switch mutation {
        case .create(let object), .update(let object), .updateStatus(let object):
            guard object.groupKind == HostMachine.groupKind, object.label(WellKnown.clusterName) == nil else {
                return false
            }
            return cluster.pendingReset.contains(HostMachine(json: object.json).hostName)
        default: return false
        }
    }

    private func site(of mutation: Mutation, in world: SimulatedWorld) -> Int? {
        switch mutation {
        case .create(let object), .update(let object), .updateStatus(let object):
            let name = object.parentClusterName
            return world.sites.firstIndex { $0.cluster == name }
        default: return nil
        }
    }

    /// Whether the mutation creates or updates an object of a cluster. A Secret counts only with the cluster label.
    private func isOfCluster(_ mutation: Mutation) -> Bool {
        switch mutation {
        case .create(let object), .update(let object), .updateStatus(let object):
            object.groupKind != Secret.groupKind || object.label(WellKnown.clusterName) != nil
        default: false
        }
    }
}
