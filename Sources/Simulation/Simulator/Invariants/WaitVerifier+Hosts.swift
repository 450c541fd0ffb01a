import APIMachinery
import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine
import HubSync

// Waits for a host, for etcd, for pods and for other objects.
extension WaitVerifier {
    var hostMismatch: String? {
        guard let host else { return clusterMismatch }
        let name = world.machines[host].name
        switch reason {
        case .hostPending, .hostApplying, .takingSnapshot:
            return progress(of: host)?.phase.isFinal == true ? "\(name) has finished its task" : nil
        case .hostPreparing:
            guard let phase = progress(of: host)?.phase, phase == .prepared || phase.isFinal else { return nil }
            return "\(name) is \(phase.rawValue)"
        case .waitingForImages:
            let isPrepared = progress(of: host)?.phase == .prepared && machine(of: host)?.task?.gate == .prepare
            return isPrepared ? "\(name) is Prepared" : nil
        case .renewingCertificates:
            let hasRenewalTask = machine(of: host)?.task?.type == .renewCertificates
            return hasRenewalTask && progress(of: host)?.phase.isFinal == true ? "\(name) has finished it" : nil
        case .certificateRenewalFailed:
            guard isReachable(host), let check = world.certificates(of: host) else { return nil }
            return check.remaining > .seconds(86_400) ? "\(name) has renewed them" : nil
        case .hostSettling: return isHealthy(host) && isSchedulable(host) ? "\(name) is healthy and schedulable" : nil
        case .hostInMaintenance: return isInMaintenance(host) ? nil : "the maintenance of \(name) has ended"
        case .waitingForHost:
            // A host that has only removed a member, or is in maintenance, still has its update ahead.
            let hasStarted = machine(of: host)?.task?.type != .removeDatastoreMember && !isInMaintenance(host)
            let isDone = hasStarted && progress(of: host)?.phase == .done && isHealthy(host) && isSchedulable(host)
            return isDone ? "\(name) has finished, and is healthy and schedulable" : nil
        case .maxUnavailable:
            let isAvailable =
                isHealthy(host) && isSchedulable(host) && !hasTaskInProgress(host) && !isInMaintenance(host)
            return isAvailable ? "\(name) is available" : nil
        case .movingLeader:
            let isOver = progress(of: host)?.phase.isFinal == true && world.sites[site].etcd.leader != host
            return isOver ? "\(name) does not lead etcd" : nil
        case .datastoreMemberUnhealthy, .quorumAtRisk: return etcdMismatch(host)
        case .hostJoining, .hostBooting, .bootstrapFailed, .joinQueued:
            if isMember(host), isReachable(host), !isJoining(host) { return "\(name) has joined" }
            return outdatedStep(of: host).map { "\(name) reports: \($0)" }
        case .hostNotReady:
            let hasAccepted = world.machines[host].agent.seenServer == server && world.machines[host].agent.seen != nil
            return hasAccepted && isReachable(host) ? "\(name)'s agent has accepted it" : nil
        case .nodeNotReady, .noSpare, .replacementRefused: return isHealthy(host) ? "\(name) is healthy" : nil
        case .nodeMissing:
            guard server != .hub || isLinked else { return nil }
            return world.sites[site].apiServer.get(Node.self, name: name) == nil ? nil : "the node \(name) exists"
        case .waitingForBootstrapData:
            let machine: Machine? = snapshot.list(Machine.self).first { $0.key.description == subject }
            return machine?.dataSecretName == nil ? nil : "its Secret exists"
        case .snapshotFailed: return progress(of: host)?.phase == .done ? "\(name) has taken it" : nil
        default: return leavingMismatch(host) ?? controlPlaneMismatch
        }
    }

    /// Whether the host is in maintenance. A site without its link knows only the last synced state.
    private func isInMaintenance(_ host: Int) -> Bool {
        if machine(of: host)?.ownDisruption?.keepsHostOut == true { return true }
        let name = world.machines[host].name
        guard server == .hub || isLinked else { return world.clusterAtSite(site)?.hostsInMaintenance[name] != nil }
        return world.hub.get(EdgeHost.self, namespace: SimulatedWorld.namespace, name: name)?.isInMaintenance == true
    }

    /// Whether the host's agent reports that it has joined. An agent that cannot write its journal reports nothing new.
    func isMember(_ host: Int) -> Bool {
        world.machines[host].agent.report?.running?.kubernetesVersion.isEmpty == false
    }

    /// Whether the host's bootstrap task is unfinished.
    func isJoining(_ host: Int) -> Bool {
        machine(of: host)?.task?.type == .bootstrap && progress(of: host)?.phase.isFinal != true
    }

    /// Returns the step that the agent reports, if a message such as "a is joining: rebooting" names another one.
    private func outdatedStep(of host: Int) -> String? {
        let parts = wait.message.split(separator: " is joining: ", maxSplits: 1)
        guard reason == .hostBooting, parts.count == 2, let message = progress(of: host)?.message else { return nil }
        // The details in parentheses change too often to be compared.
        let step = String(message.prefix { $0 != "(" })
        return parts[1].hasPrefix(step) ? nil : step
    }

    private func etcdMismatch(_ host: Int) -> String? {
        let members = world.sites[site].etcd.members
        if reason == .datastoreMemberUnhealthy {
            return world.memberIsAlive(host) && isReachable(host) ? "that member is healthy" : nil
        }
        // A member does not count until its agent has reported it.
        let areHealthy =
            members.count >= 3 && members.allSatisfy { world.memberIsAlive($0) && isReachable($0) && isMember($0) }
        return areHealthy ? "all \(members.count) members are healthy" : nil
    }

    private var clusterMismatch: String? {
        let hosts = world.sites[site].hosts
        switch reason {
        case .noHealthyDatastoreMember:
            let isAlive = world.sites[site].etcd.members.contains { world.memberIsAlive($0) && isReachable($0) }
            return isAlive ? "a member is healthy" : nil
        case .tooManyUnhealthy:
            return hosts.filter { machine(of: $0) != nil }.allSatisfy(isHealthy) ? "every host is healthy" : nil
        case .waitingForControlPlane:
            if server == .hub { return world.clusterAtHub(site).isAtSite ? "the pivot has committed" : nil }
            let named = world.clusterAtHub(site).controlPlanePool?.hosts ?? []
            let areReady = hosts.filter { named.contains(world.machines[$0].name) }
                .allSatisfy { isHealthy($0) && isMember($0) }
            return areReady ? "every control-plane host is healthy" : nil
        default: return controlPlaneMismatch ?? registrationMismatch ?? siteMismatch
        }
    }

    // MARK: Pods and other objects

    var podMismatch: String? {
        let reasons: Set<WaitReason> = [.evictionRefused, .podTerminating, .podEvicting, .systemPodNotReady]
        guard reasons.contains(reason) else { return nil }
        guard let pod = snapshot.list(Pod.self).first(where: { $0.key.description == subject }) else {
            return "that pod is gone"
        }
        switch reason {
        case .podTerminating: return pod.isDeleting ? nil : "it is not terminating"
        case .systemPodNotReady: return pod.isReady && !pod.isDeleting ? "it is ready" : nil
        case .podEvicting: return pod.isDeleting ? "it is terminating" : nil
        default:
            let budgets = snapshot.list(PodDisruptionBudget.self).filter { $0.covers(pod) && $0.counts(pod) }
            let isFree = budgets.count <= 1 && budgets.allSatisfy { $0.disruptionsAllowed > 0 }
            return isFree ? "no budget prevents it" : nil
        }
    }

    var objectMismatch: String? {
        switch reason {
        case .revisionMissing:
            guard let update = snapshot.list(ClusterUpdate.self).first(where: { $0.key.description == subject }) else {
                return nil
            }
            return snapshot.list(ClusterRevision.self).contains { $0.name == update.toRevision } ? "it is there" : nil
        case .layerNotReady:
            let deployment = snapshot.list(Deployment.self).first { $0.key.description == subject }
            return deployment.map(isReady) == true ? "its pods are ready" : nil
        case .waitingForInfrastructure:
            let cluster = snapshot.list(Cluster.self).first { $0.name == world.sites[site].cluster }
            return cluster?.infrastructureProvisioned == true ? "it is provisioned" : nil
        case .waitingForPivot, .pivotImport:
            return world.clusterAtHub(site).isAtSite ? "the pivot has committed" : nil
        case .pivotRelease:
            let status = PivotStatus(of: world.clusterAtHub(site))
            return status?.isReleasedAtSite == true ? "the site has unpaused them" : nil
        default: return nil
        }
    }

    private func isReady(_ deployment: Deployment) -> Bool {
        let status = deployment.json["status"]
        return deployment.readyReplicas == deployment.replicas
            && status?["updatedReplicas"]?.intValue ?? deployment.replicas == deployment.replicas
            && status?["replicas"]?.intValue ?? deployment.replicas == deployment.replicas
            && status?["observedGeneration"]?.intValue ?? deployment.generation == deployment.generation
    }
}
