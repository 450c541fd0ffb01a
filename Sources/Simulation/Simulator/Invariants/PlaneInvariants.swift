import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// Invariant 5: only one plane writes. After the commit of the pivot, the hub only deletes the objects; before it, the
/// site's reconcilers leave them alone.
struct OnePlaneInvariant: Invariant {
    let name = "only one plane writes"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .write(let intent, let plane, let author) = observation, author != "pivot",
            let target = intent.target, PivotBundle.movedKinds.contains(target.kind), isOfCluster(intent)
        else { return [] }
        switch plane {
        case .hub:
            guard let site = site(of: intent, in: world), world.clusterAtHub(site).isAtSite,
                !isHandedBack(intent, to: world.clusterAtHub(site))
            else { return [] }
            return ["\(author) writes \(target) at the hub"]
        case .site(let site):
            guard let cluster = world.clusterAtSite(site), !cluster.isAtSite, !author.hasPrefix("agent") else {
                return []
            }
            return ["\(author) writes \(target) at the site before the commit"]
        }
    }

    /// Whether the write is about a host that the site has released, which is the hub's.
    private func isHandedBack(_ intent: Mutation, to cluster: EdgeCluster) -> Bool {
        switch intent {
        case .create(let object), .update(let object), .updateStatus(let object):
            guard object.groupKind == HostMachine.groupKind, object.label(WellKnown.clusterName) == nil else {
                return false
            }
            let handedBack = cluster.json["status", "handedBack"]?.stringList ?? []
            return handedBack.contains(HostMachine(json: object.json).hostName)
        default: return false
        }
    }

    private func site(of intent: Mutation, in world: SimulatedWorld) -> Int? {
        switch intent {
        case .create(let object), .update(let object), .updateStatus(let object):
            let name = object.label(WellKnown.clusterName) ?? object.spec["clusterName"]?.stringValue ?? object.name
            return world.sites.firstIndex { $0.cluster == name }
        default: return nil
        }
    }

    /// Whether the write is about a cluster's object. Secrets without its label are not.
    private func isOfCluster(_ intent: Mutation) -> Bool {
        switch intent {
        case .create(let object), .update(let object), .updateStatus(let object):
            object.groupKind != Secret.groupKind || object.label(WellKnown.clusterName) != nil
        default: false
        }
    }
}

/// Invariant 5, for hosts: a site that was given up may still be alive, but a host that was reset does not join it again.
struct GivenUpSiteInvariant: Invariant {
    let name = "a host that was reset does not return to a site that was given up"
    /// The hosts that the hub has had reset, until they join again, or may do so because there is a next site.
    private var reset: Set<Int> = []

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .passes(let site) where !reset.isEmpty && world.clusterAtHub(site).isAtSite:
            reset.subtract(world.sites[site].hosts)
        case .resets(let host):
            if world.hub.snapshot[world.machines[host].resetKey] != nil { reset.insert(host) }
        case .joins(let host):
            // Until the next pivot commits, only the host that initialises the next cluster may join.
            // It may have been told something else since.
            let task = world.machines[host].agent.plan.record.current?.task
            guard reset.remove(host) != nil, task?.parameters["mode"] != "Init",
                !world.clusterAtHub(world.machines[host].site).isAtSite
            else { return [] }
            return ["\(world.machines[host].name) joins at the word of a site that was given up"]
        default: break
        }
        return []
    }
}

/// No host is disrupted, and no workload changed, for a revision that has not been approved.
struct ApprovalInvariant: Invariant {
    let name = "only approved changes are made"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .write(.update(let object), .site(let site), let author) where object.groupKind == HostMachine.groupKind:
            disrupting(HostMachine(json: object.json), at: site, author, world)
        case .write(.applyManifest(let manifest, _), .site(let site), let author):
            applying(manifest, at: site, author, world)
        default: []
        }
    }

    private func disrupting(
        _ machine: HostMachine, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        guard let task = machine.task, task.gate == .proceed, let target = task.target, task.type != .bootstrap else {
            return []
        }
        let update = world.sites[site].plane.snapshot.list(ClusterUpdate.self).first {
            $0.toRevision == target.revision
        }
        guard update?.isApproved != true else { return [] }
        return ["\(author) lets \(machine.hostName) update to \(target.revision), which is not approved"]
    }

    /// Checks that what is applied is part of a revision that needs no approval, or has it.
    private func applying(
        _ manifest: Unstructured, at site: Int, _ author: String, _ world: SimulatedWorld
    ) -> [String] {
        let snapshot = world.sites[site].plane.snapshot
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

/// Invariant 9: every wait says what it waits for, and what would end it.
struct WaitInvariant: Invariant {
    let name = "every wait is explained"

    func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .waits(let key, let waits) = observation else { return [] }
        return waits.filter { $0.reason.isEmpty || $0.message.isEmpty || $0.unblockedBy.isEmpty }
            .map { "\(key.reconciler) waits at \(key.key) without a complete explanation: \($0.message)" }
    }
}
