import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers
import Revisions

/// Whether the reason of a wait holds, judged by its keyword and the object that it names.
struct WaitTruth {
    /// The reasons that are judged.
    static let judged: Set<String> = [
        "PendingApproval", "OutsideWindow", "Paused", "Halted", "Aborting", "UpdateUnderWay", "DowntimeNotApproved",
        "HostPending", "HostPreparing", "HostApplying", "HostSettling", "WaitingForHost", "MaxUnavailable",
        "QuorumAtRisk", "MovingLeader", "EtcdMemberUnhealthy", "NoHealthyEtcdMember", "TakingSnapshot",
        "EvictionRefused", "PodTerminating", "PodEvicting", "HostJoining", "HostBooting", "BootstrapFailed",
        "HostNotReady", "NodeNotReady", "NodeMissing", "NoSpare", "RevisionMissing", "LayerNotReady",
        "PruningLayer", "WaitingForInfrastructure", "WaitingForBootstrapData", "WaitingForPivot",
        "WaitingForControlPlane", "TooManyUnhealthy", "PivotImport", "PivotRelease", "RenewingCertificates",
        "CertificateRenewalFailed", "Restored", "HostInMaintenance", "WaitingForTurn", "ReplacementRefused",
        "MachineDeleting", "HostResetting", "HostReturning", "HostNotReset", "RemovingEtcdMember", "EtcdRemovalFailed",
        "NoHelper", "WaitingForSuccessor", "ScaleInRefused", "ScaleRefused", "SiteLeaving", "SnapshotFailed",
        "WaitingForHosts", "NoHosts", "NoHostHeard", "HostNotRegistered", "HostNotApproved", "WaitingForJoinMaterial",
        "ApplyingLayer", "WriteRefused", "ProbeDisagrees", "SystemPodNotReady", "WaitingForImages",
    ]
    /// The reasons that no world gives yet, or that are only about their own plane. What they name has to exist.
    static let notJudged: Set<String> = [
        "HubOutdated", "ChangedBack", "DeletingCluster", "DeletingMachines", "MachineNameTaken", "MoreWaits",
        "BootstrapSecretNameTaken", "PoolNameTaken", "PivotCommit", "PivotDigest", "PivotLost", "SecretMissing",
        "UserDataInvalid", "UserDataMissing", "UserDataNameTaken", "VersionSkew", "VolumesAttached",
    ]

    /// The reasons that may name an object because it does not exist.
    private static let ofMissingObjects: Set<String> = [
        "ApplyingLayer", "WriteRefused", "LayerNotReady", "ProbeDisagrees", "HostNotRegistered", "UserDataMissing",
        "WaitingForJoinMaterial", "WaitingForInfrastructure",
    ]

    let wait: ShownWait
    let site: Int
    let plane: PlaneID
    let world: SimulatedWorld

    init(_ wait: ShownWait, site: Int, plane: PlaneID, in world: SimulatedWorld) {
        self.wait = wait
        self.site = site
        self.plane = plane
        self.world = world
    }

    /// What is the case instead; `nil` if the wait is true, or cannot be judged.
    var contradiction: String? { ofExistence ?? ofUpdate ?? ofHost ?? ofPods ?? ofObjects }

    private var ofExistence: String? {
        guard let key = wait.key, !Self.ofMissingObjects.contains(wait.reason), snapshot[key] == nil else { return nil }
        return "\(wait.on) does not exist"
    }

    var snapshot: Snapshot { plane == .hub ? world.hub.snapshot : world.sites[site].plane.snapshot }

    // MARK: Updates

    private var ofUpdate: String? {
        switch wait.reason {
        case "PendingApproval": return updateAtHub?.isApproved == true ? "it is approved" : nil
        case "Paused":
            guard let update = updateAtHub else { return nil }
            return update.isPaused ? nil : "it is not paused"
        case "OutsideWindow":
            guard let cluster = world.clusterAtSite(site), let update = update(in: snapshot) else { return nil }
            let (updates, clock) = (snapshot.list(ClusterUpdate.self), world.wallClock(of: world.leader(of: site)))
            // How much of a window has to be left depends on the impact.
            let isOpen = Impact.allCases.allSatisfy {
                AwaitedWindow(before: $0, in: cluster, after: updates, now: clock) == nil
            }
            return isOpen || update.mayIgnoreWindows ? "its hosts may go down now" : nil
        case "Restored": return world.clusterAtHub(site).isRestored ? nil : "the hub has taken it over"
        case "Halted":
            guard let update = update(in: snapshot), update.phase != .halted else { return nil }
            return "it is \(update.phase.rawValue)"
        case "UpdateUnderWay":
            guard let update = update(in: snapshot) else { return "there is no such update" }
            return update.isOver ? "it is \(update.phase.rawValue)" : nil
        case "DowntimeNotApproved":
            return updateAtHub?.spec["approval", "downtime"]?.boolValue == true ? "it is approved" : nil
        case "Aborting":
            let haveFinished = world.sites[site].hosts.allSatisfy { !hasTaskInProgress($0) && !isCordonedByCorbel($0) }
            return haveFinished ? "every host has finished" : nil
        default: return nil
        }
    }

    private func update(in snapshot: Snapshot) -> ClusterUpdate? {
        snapshot.list(ClusterUpdate.self).first { $0.key.description == wait.on }
    }

    /// Whether the site's leader and the hub can reach each other.
    var isLinked: Bool {
        world.linkIsUp(to: site) && !(world.leader(of: site).map(world.isCutOffFromHub) ?? true)
    }

    /// The update as the hub has it, if news of it gets here.
    private var updateAtHub: ClusterUpdate? {
        plane == .hub || isLinked ? update(in: world.hub.snapshot) : nil
    }

    // MARK: What is true of a host

    /// The host that the wait names by its HostMachine, its Node or its Machine.
    var host: Int? {
        wait.on.isEmpty ? nil : world.sites[site].hosts.first { world.machines[$0].shownKeys.contains(wait.on) }
    }

    func machine(of host: Int) -> HostMachine? {
        snapshot[world.machines[host].key].map { HostMachine(json: $0.json) }
    }

    /// Whether its agent can reach the plane that waits.
    func isHeard(_ host: Int) -> Bool {
        guard world.machines[host].agentIsUp else { return false }
        return plane == .hub
            ? world.linkIsUp(to: site) && !world.isCutOffFromHub(host) : world.siteAnswers(host)
    }

    /// Whether it serves, and others can tell.
    func isHealthy(_ host: Int) -> Bool {
        isHeard(host) && world.serves(host) && world.kubeletIsHealthy(host) && world.machines[host].disk.isMember
            && world.kubeletCertificateIsValid(host) && world.machines[host].hasPodNetwork
    }

    func isOpen(_ host: Int) -> Bool {
        world.sites[site].plane.get(Node.self, name: world.machines[host].name)?.isUnschedulable == false
    }

    /// The progress that its agent reports on its latest task; `nil` if it has yet to take that.
    func progress(of host: Int) -> HostTaskStatus? {
        guard isHeard(host), let task = machine(of: host)?.task, let said = world.machines[host].agent.report?.task,
            said.id == task.id
        else { return nil }
        return said
    }

    private func isCordonedByCorbel(_ host: Int) -> Bool {
        let node = world.sites[site].plane.get(Node.self, name: world.machines[host].name)
        return node?.annotation(Annotation.cordonedBy) != nil
    }

    /// Whether it has a task that may proceed and has not finished, as far as its agent has been heard.
    func hasTaskInProgress(_ host: Int) -> Bool {
        guard let machine = machine(of: host), let task = machine.task, task.gate == .proceed else { return false }
        let last = progress(of: host) ?? machine.taskStatus
        return last?.id != task.id || last?.phase.isFinal != true
    }
}

extension ClusterUpdate {
    var isOver: Bool {
        switch phase {
        case .pendingApproval, .progressing, .paused, .halted: false
        case .completed, .aborted, .superseded: true
        }
    }
}
