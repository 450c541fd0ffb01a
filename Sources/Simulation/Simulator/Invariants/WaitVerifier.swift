import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import Revisions

/// Checks a wait's reason and subject against the state of the world.
struct WaitVerifier {
    /// The reasons that are checked against the world.
    static let verified: Set<WaitReason> = [
        .pendingApproval, .outsideWindow, .paused, .halted, .aborting, .updateInProgress, .downtimeNotApproved,
        .hostPending, .hostPreparing, .hostApplying, .hostSettling, .waitingForHost, .maxUnavailable,
        .quorumAtRisk, .movingLeader, .datastoreMemberUnhealthy, .noHealthyDatastoreMember, .takingSnapshot,
        .evictionRefused, .podTerminating, .podEvicting, .hostJoining, .hostBooting, .bootstrapFailed,
        .hostNotReady, .nodeNotReady, .nodeMissing, .noSpare, .revisionMissing, .layerNotReady,
        .pruningLayer, .waitingForInfrastructure, .waitingForBootstrapData, .waitingForPivot,
        .waitingForControlPlane, .tooManyUnhealthy, .pivotImport, .pivotRelease, .renewingCertificates,
        .certificateRenewalFailed, .restored, .hostInMaintenance, .joinQueued, .replacementRefused,
        .machineDeleting, .hostResetting, .hostPendingReset, .hostNotReset, .removingDatastoreMember,
        .memberRemovalFailed,
        .noEligibleMember, .waitingForSuccessor, .scaleInRefused, .scaleRefused, .siteLeaving, .snapshotFailed,
        .waitingForHosts, .noHosts, .noReachableHost, .hostNotRegistered, .hostNotApproved, .waitingForJoinMaterial,
        .applyingLayer, .writeRefused, .probeFailed, .systemPodNotReady, .waitingForImages, .heldAtSite,
    ]
    /// The reasons that no simulation produces yet, or that concern only their own API server. Only the existence of
    /// their subject is checked.
    static let unverified: Set<WaitReason> = [
        .moving, .hubOutdated, .driftCorrected, .deletingCluster, .deletingMachines, .machineNameTaken, .moreWaits,
        .waitingForOverlay, .waitingForNodes, .layersSettling,
        .bootstrapSecretNameTaken, .poolNameTaken, .pivotCommit, .pivotDigest, .pivotLost, .secretMissing,
        .userDataInvalid, .userDataMissing, .userDataNameTaken, .versionSkew, .volumesAttached,
        .invalidSpec, .profilesNotResolved, .resolving, .hostUnavailable, .waitingForWorkersDeletion,
        .waitingForControlPlaneDeletion, .waitingForInfrastructureDeletion, .siteUnreachable, .hostUnreachable,
        .restoreBlocked, .preparingRestore, .restoringCluster,
        .notAcknowledged, .kubernetesDown, .repairing, .layerContentMissing, .hookRunning, .hookFailed,
        .volumeSnapshotNotReady, .approvalBlocked, .clustersUnhealthy, .soaking, .queryUnavailable, .imageQuarantined,
        .providerFailed, .creatingInstance, .deletingInstance, .instanceDown, .autoscalingLimited, .fencing,
        .powerFailed, .agentOutdated, .clockSkew, .systemPodStarting, .hostDisrupted, .siteShutdown,
    ]

    /// The reasons whose subject may be missing.
    private static let allowsMissingSubject: Set<WaitReason> = [
        .applyingLayer, .writeRefused, .layerNotReady, .probeFailed, .hostNotRegistered, .userDataMissing,
        .waitingForJoinMaterial, .waitingForInfrastructure, .hookRunning, .secretMissing,
    ]

    let wait: RecordedWait
    let reason: WaitReason
    /// The `description` of the key of the object that the wait names; empty if it names none.
    let subject: String
    let site: Int
    let server: APIServerID
    let world: SimulatedWorld

    /// Returns `nil` if the wait's reason is unknown.
    init?(_ wait: RecordedWait, site: Int, server: APIServerID, in world: SimulatedWorld) {
        guard let reason = wait.reason else { return nil }
        self.wait = wait
        self.reason = reason
        subject = wait.on
        self.site = site
        self.server = server
        self.world = world
    }

    /// The fact that contradicts the wait; `nil` if the wait is true or cannot be checked.
    var mismatch: String? { existenceMismatch ?? updateMismatch ?? hostMismatch ?? podMismatch ?? objectMismatch }

    private var existenceMismatch: String? {
        guard let key = subjectKey, !Self.allowsMissingSubject.contains(reason), snapshot[key] == nil else {
            return nil
        }
        return "\(subject) does not exist"
    }

    var snapshot: Snapshot { world[server].snapshot }

    /// `subject`, parsed.
    var subjectKey: ObjectKey? {
        let words = Array(subject.utf8).split(separator: UInt8(ascii: " "))
        guard words.count == 2 else { return nil }
        let kind = words[0].split(separator: UInt8(ascii: "."), maxSplits: 1).map {
            String(repairing: $0)
        }
        let path = words[1].split(separator: UInt8(ascii: "/")).map { String(repairing: $0) }
        return ObjectKey(
            GroupKind(kind.count > 1 ? kind[1] : "", kind[0]), namespace: path.count > 1 ? path[0] : "",
            name: path.last ?? "")
    }

    // MARK: Updates

    private var updateMismatch: String? {
        switch reason {
        case .pendingApproval: return updateAtHub?.isApproved == true ? "it is approved" : nil
        case .paused:
            guard let update = updateAtHub else { return nil }
            return update.isPaused ? nil : "it is not paused"
        case .outsideWindow:
            guard let cluster = world.clusterAtSite(site), let update = update(in: snapshot) else { return nil }
            let (updates, clock) = (snapshot.list(ClusterUpdate.self), world.wallClock(of: world.leader(of: site)))
            // The time that has to remain of a window depends on the impact.
            let isOpen = Impact.allCases.allSatisfy {
                AwaitedWindow(before: $0, in: cluster, after: updates, now: clock) == nil
            }
            return isOpen || update.approval.ignoresWindows ? "its hosts may go down now" : nil
        case .heldAtSite:
            let machine = world.sites[site].apiServer.snapshot.list(HostMachine.self).first { $0.key == subjectKey }
            let clock = world.wallClock(of: world.leader(of: site))
            return machine?.updateHold?.isActive(at: clock) == true ? nil : "it has no hold"
        case .restored: return world.clusterAtHub(site).isRestored ? nil : "the hub has taken it over"
        case .halted:
            guard let update = update(in: snapshot), update.phase != .halted else { return nil }
            return "it is \(update.phase.rawValue)"
        case .updateInProgress:
            guard let update = update(in: snapshot) else { return "there is no such update" }
            return update.isFinal ? "it is \(update.phase.rawValue)" : nil
        case .downtimeNotApproved:
            return updateAtHub?.approval.allowsDowntime == true ? "it is approved" : nil
        case .aborting:
            let haveFinished = world.sites[site].hosts.allSatisfy { !hasTaskInProgress($0) && !isCordonedByCorbel($0) }
            return haveFinished ? "every host has finished" : nil
        default: return nil
        }
    }

    private func update(in snapshot: Snapshot) -> ClusterUpdate? {
        snapshot.list(ClusterUpdate.self).first { $0.key.description == subject }
    }

    /// Whether the site's leader and the hub can reach each other.
    var isLinked: Bool {
        world.linkIsUp(to: site) && !(world.leader(of: site).map(world.isCutOffFromHub) ?? true)
    }

    /// The hub's copy of the subject, if changes to it can reach `server`.
    private var updateAtHub: ClusterUpdate? {
        server == .hub || isLinked ? update(in: world.hub.snapshot) : nil
    }

    // MARK: Facts about a host

    /// The host whose HostMachine, Machine or Node is the subject.
    var host: Int? {
        subject.isEmpty ? nil : world.sites[site].hosts.first { world.machines[$0].keyDescriptions.contains(subject) }
    }

    func machine(of host: Int) -> HostMachine? {
        snapshot[world.machines[host].key].map { HostMachine(json: $0.json) }
    }

    /// Whether the host's agent can reach `server`.
    func isReachable(_ host: Int) -> Bool {
        guard world.machines[host].agentIsUp else { return false }
        guard server == .hub else { return world.canReachSite(host) }
        return world.linkIsUp(to: site) && !world.isCutOffFromHub(host) && world.isRegistered(host)
    }

    /// Whether the host is healthy and can report that.
    func isHealthy(_ host: Int) -> Bool {
        isReachable(host) && world.isAvailable(host) && world.kubeletIsHealthy(host)
            && world.machines[host].disk.isMember
            && world.kubeletCertificateIsValid(host) && world.machines[host].hasPodNetwork
    }

    func isSchedulable(_ host: Int) -> Bool {
        world.sites[site].apiServer.get(Node.self, name: world.machines[host].name)?.isUnschedulable == false
    }

    /// Returns the agent's status of the host's current task; `nil` if the agent has not accepted it or is unreachable.
    func progress(of host: Int) -> HostTaskStatus? {
        guard isReachable(host), let task = machine(of: host)?.task,
            let status = world.machines[host].agent.report?.task,
            status.id == task.id
        else { return nil }
        return status
    }

    private func isCordonedByCorbel(_ host: Int) -> Bool {
        let node = world.sites[site].apiServer.get(Node.self, name: world.machines[host].name)
        return node?.annotation(Annotation.cordonedBy) != nil
    }

    /// Whether the host has a task that may proceed and is not reported as finished.
    func hasTaskInProgress(_ host: Int) -> Bool {
        guard let machine = machine(of: host), let task = machine.task, task.gate == .proceed else { return false }
        let last = progress(of: host) ?? machine.taskStatus
        return last?.id != task.id || last?.phase.isFinal != true
    }
}
