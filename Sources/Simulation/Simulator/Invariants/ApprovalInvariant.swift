import ControlLoop
import CorbelAPI

/// No host is disrupted, and no workload changed, for a revision that has not been approved.
struct ApprovalInvariant: Invariant {
    let name = "only approved changes are made"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.update(let object), .site(let site), let author) where object.groupKind == HostMachine.groupKind:
            checkTask(HostMachine(json: object.json), at: site, author, world)
        case .write(.applyManifest(let manifest, _, _), .site(let site), let author):
            checkManifest(manifest, at: site, author, world)
        default: []
        }
    }

    private func checkTask(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        guard let task = machine.task, task.gate == .proceed, let target = task.target, task.type != .bootstrap else {
            return []
        }
        let update = world.sites[site].apiServer.snapshot.list(ClusterUpdate.self).first {
            $0.toRevision == target.revision
        }
        guard update?.isApproved != true else { return [] }
        return ["\(author) lets \(machine.hostName) update to \(target.revision), which is not approved"]
    }

    /// Checks that a manifest belongs to a revision that is approved or needs no approval.
    private func checkManifest(
        _ manifest: Unstructured, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        let snapshot = world.sites[site].apiServer.snapshot
        let awaiting = Set(snapshot.list(ClusterUpdate.self).filter { !$0.isApproved }.map(\.toRevision))
        if awaiting.isEmpty { return [] }
        let sources = snapshot.list(ClusterRevision.self).filter { revision in
            revision.layers.flatMap(\.manifests).contains {
                $0.key == manifest.key && manifest.json.contains($0.json)
            }
        }.map(\.name)
        guard let first = sources.first, awaiting.isSuperset(of: sources) else { return [] }
        return ["\(author) applies \(manifest.key) of \(first), which is not approved"]
    }
}
