import APIMachinery
import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

// Waits for a host, for etcd, for pods and for other objects in a plane.
extension WaitTruth {
    var ofHost: String? {
        guard let host else { return ofAllHosts }
        let name = world.machines[host].name
        switch wait.reason {
        case "HostPending", "HostApplying", "TakingSnapshot":
            return progress(of: host)?.phase.isFinal == true ? "\(name) has finished its task" : nil
        case "HostPreparing":
            guard let phase = progress(of: host)?.phase, phase == .prepared || phase.isFinal else { return nil }
            return "\(name) is \(phase.rawValue)"
        case "WaitingForImages":
            let isPrepared = progress(of: host)?.phase == .prepared && machine(of: host)?.task?.gate == .prepare
            return isPrepared ? "\(name) is Prepared" : nil
        case "RenewingCertificates":
            let isAsked = machine(of: host)?.task?.type == .renewCertificates
            return isAsked && progress(of: host)?.phase.isFinal == true ? "\(name) has finished it" : nil
        case "CertificateRenewalFailed":
            guard isHeard(host), let check = world.certificates(of: host) else { return nil }
            return check.remaining > .seconds(86_400) ? "\(name) has renewed them" : nil
        case "HostSettling": return isHealthy(host) && isOpen(host) ? "\(name) is healthy and schedulable" : nil
        case "HostInMaintenance": return isInMaintenance(host) ? nil : "the maintenance of \(name) has ended"
        case "WaitingForHost":
            // A host that has removed another's member still has its own turn ahead, as has one in maintenance.
            let hasBegun = machine(of: host)?.task?.type != .removeEtcdMember && !isInMaintenance(host)
            let isThrough = hasBegun && progress(of: host)?.phase == .done && isHealthy(host) && isOpen(host)
            return isThrough ? "\(name) has finished, and is healthy and schedulable" : nil
        case "MaxUnavailable":
            let isAvailable = isHealthy(host) && isOpen(host) && !hasTaskInProgress(host) && !isInMaintenance(host)
            return isAvailable ? "\(name) is available" : nil
        case "MovingLeader":
            let isOver = progress(of: host)?.phase.isFinal == true && world.sites[site].etcd.leader != host
            return isOver ? "\(name) does not lead etcd" : nil
        case "EtcdMemberUnhealthy", "QuorumAtRisk": return ofEtcd(host)
        case "HostJoining", "HostBooting", "BootstrapFailed", "WaitingForTurn":
            if isMember(host), isHeard(host), !isJoining(host) { return "\(name) has joined" }
            return outdatedPhase(of: host).map { "\(name) is \($0.rawValue)" }
        case "HostNotReady":
            let hasTaken = world.machines[host].agent.seenPlane == plane && world.machines[host].agent.seen != nil
            return hasTaken && isHeard(host) ? "\(name)'s agent has accepted it" : nil
        case "NodeNotReady", "NoSpare", "ReplacementRefused": return isHealthy(host) ? "\(name) is healthy" : nil
        case "NodeMissing":
            guard plane != .hub || isLinked else { return nil }
            return world.sites[site].plane.get(Node.self, name: name) == nil ? nil : "the node \(name) exists"
        case "WaitingForBootstrapData":
            let machine: Machine? = snapshot.list(Machine.self).first { $0.key.description == wait.on }
            return machine?.dataSecretName == nil ? nil : "its Secret exists"
        case "SnapshotFailed": return progress(of: host)?.phase == .done ? "\(name) has taken it" : nil
        default: return ofLeaving(host) ?? ofControlPlane
        }
    }

    /// Whether users want it left alone, as far as the plane can know: a site without its link knows what it was told.
    private func isInMaintenance(_ host: Int) -> Bool {
        let name = world.machines[host].name
        guard plane == .hub || isLinked else { return world.clusterAtSite(site)?.hostsInMaintenance[name] != nil }
        return world.hub.get(EdgeHost.self, namespace: SimulatedWorld.namespace, name: name)?.isInMaintenance == true
    }

    /// Whether its agent reports that it is a member. An agent that cannot write its journal reports nothing new.
    func isMember(_ host: Int) -> Bool {
        world.machines[host].agent.report?.running?.kubernetesVersion.isEmpty == false
    }

    /// Whether its agent still works on the task that makes it a member.
    func isJoining(_ host: Int) -> Bool {
        machine(of: host)?.task?.type == .bootstrap && progress(of: host)?.phase.isFinal != true
    }

    /// The phase that its agent reports, if a message such as "a is joining the cluster: Applying" names another one.
    private func outdatedPhase(of host: Int) -> HostTaskStatus.Phase? {
        let parts = wait.message.split(separator: ": ")
        guard wait.reason == "HostBooting", parts.count > 1, let phase = progress(of: host)?.phase,
            let named = HostTaskStatus.Phase(rawValue: String(parts[1])), named != phase
        else { return nil }
        return phase
    }

    private func ofEtcd(_ host: Int) -> String? {
        let members = world.sites[site].etcd.members
        if wait.reason == "EtcdMemberUnhealthy" {
            return world.memberIsAlive(host) && isHeard(host) ? "that member is healthy" : nil
        }
        // A member does not count until its agent has reported it.
        let areHealthy =
            members.count >= 3 && members.allSatisfy { world.memberIsAlive($0) && isHeard($0) && isMember($0) }
        return areHealthy ? "all \(members.count) members are healthy" : nil
    }

    private var ofAllHosts: String? {
        let hosts = world.sites[site].hosts
        switch wait.reason {
        case "NoHealthyEtcdMember":
            let isAlive = world.sites[site].etcd.members.contains { world.memberIsAlive($0) && isHeard($0) }
            return isAlive ? "a member is healthy" : nil
        case "TooManyUnhealthy":
            return hosts.filter { machine(of: $0) != nil }.allSatisfy(isHealthy) ? "every host is healthy" : nil
        case "WaitingForControlPlane":
            if plane == .hub { return world.clusterAtHub(site).isAtSite ? "the pivot has committed" : nil }
            let named = world.clusterAtHub(site).controlPlanePool?.hosts ?? []
            let areReady = hosts.filter { named.contains(world.machines[$0].name) }
                .allSatisfy { isHealthy($0) && isMember($0) }
            return areReady ? "every control-plane host is healthy" : nil
        default: return ofControlPlane ?? ofRegistration ?? ofSite
        }
    }

    // MARK: Pods and other objects in a plane

    var ofPods: String? {
        let words: Set = ["EvictionRefused", "PodTerminating", "PodEvicting", "SystemPodNotReady"]
        guard words.contains(wait.reason) else { return nil }
        guard let pod = snapshot.list(Pod.self).first(where: { $0.key.description == wait.on }) else {
            return "that pod is gone"
        }
        switch wait.reason {
        case "PodTerminating": return pod.isDeleting ? nil : "it is not terminating"
        case "SystemPodNotReady": return pod.isReady && !pod.isDeleting ? "it is ready" : nil
        case "PodEvicting": return pod.isDeleting ? "it is terminating" : nil
        default:
            let budgets = snapshot.list(PodDisruptionBudget.self).filter { $0.covers(pod) && $0.counts(pod) }
            let isFree =
                budgets.count <= 1
                && budgets.allSatisfy { ($0.json["status", "disruptionsAllowed"]?.intValue ?? 0) > 0 }
            return isFree ? "no budget prevents it" : nil
        }
    }

    var ofObjects: String? {
        switch wait.reason {
        case "RevisionMissing":
            guard let update = snapshot.list(ClusterUpdate.self).first(where: { $0.key.description == wait.on }) else {
                return nil
            }
            return snapshot.list(ClusterRevision.self).contains { $0.name == update.toRevision } ? "it is there" : nil
        case "LayerNotReady":
            let deployment = snapshot.list(Deployment.self).first { $0.key.description == wait.on }
            return deployment.map(isReady) == true ? "its pods are ready" : nil
        case "PruningLayer": return nil
        case "WaitingForInfrastructure":
            let cluster = snapshot.list(Cluster.self).first { $0.name == world.sites[site].cluster }
            return cluster?.infrastructureProvisioned == true ? "it is provisioned" : nil
        case "WaitingForPivot", "PivotImport":
            return world.clusterAtHub(site).isAtSite ? "the pivot has committed" : nil
        case "PivotRelease":
            let status = PivotStatus(of: world.clusterAtHub(site))
            return status?.isReleasedAtSite == true ? "the site has unpaused them" : nil
        default: return nil
        }
    }

    private func isReady(_ deployment: Deployment) -> Bool {
        let status = deployment.json["status"]
        return status?["readyReplicas"]?.intValue == deployment.replicas
            && status?["updatedReplicas"]?.intValue ?? deployment.replicas == deployment.replicas
            && status?["replicas"]?.intValue ?? deployment.replicas == deployment.replicas
            && status?["observedGeneration"]?.intValue ?? deployment.generation == deployment.generation
    }
}
