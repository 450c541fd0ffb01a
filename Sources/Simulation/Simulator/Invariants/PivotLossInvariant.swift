import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync

/// At the pivot's commit, the site has every moved object as the hub has it.
struct PivotLossInvariant: Invariant {
    let name = "nothing is lost in the pivot"
    private static let replicaPaths = [
        EdgeControlPlane.groupKind: EdgeControlPlane.fields.replicas.path,
        MachineDeployment.groupKind: MachineDeployment.fields.replicas.path,
    ]
    /// The UIDs of the clusters whose pivot has committed. A recreated cluster pivots again.
    private var moved: Set<String> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .wrote(let stored?, .updateStatus, .hub, _) = observation,
            stored.groupKind == EdgeCluster.groupKind, EdgeCluster(stored).isAtSite,
            // A restored hub only adopts an earlier commit, or force-detaches the site.
            moved.insert(stored.uid).inserted, !stored.isRestored,
            let site = world.sites.firstIndex(where: { $0.cluster == stored.name })
        else { return [] }
        let imported = world.sites[site].apiServer.snapshot
        let objects = PivotBundle.movedKinds.flatMap { world.hub.snapshot.list($0) }.filter {
            $0.label(WellKnown.clusterName) == stored.name
                || $0.groupKind == Cluster.groupKind && $0.name == stored.name
        }
        return objects.compactMap { object in
            guard var copy = imported[object.key] else { return "\(object.key) is missing at \(stored.name)" }
            // A user at the site may have scaled a pool since the import started.
            if let path = Self.replicaPaths[object.groupKind] { copy.json[path: path] = object.json[path: path] }
            let lost = ["spec", "status", "data"].first { copy.json[$0] != object.json[$0] }
            return lost.map { "\($0) of \(object.key) at \(stored.name) differs from the hub's" }
        }
    }
}
