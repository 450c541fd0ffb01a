import APIMachinery
import ControlLoop
import CorbelAPI

/// Drains a node: cordons it, evicts its pods as PodDisruptionBudgets allow, and reports the pods that remain.
///
/// DaemonSet pods, mirror pods and finished pods stay, as with `kubectl drain --ignore-daemonsets`. So do pods that
/// tolerate the cordon and were created after it.
struct NodeDrain {
    enum State {
        case cordoning
        /// Pods remain, each with a wait.
        case draining([Wait])
        case drained
    }

    private let node: Node
    private let snapshot: Snapshot
    private let author: String
    private let since: Timestamp?
    private let awaitsTermination: Bool
    /// Limits the drain to some pods.
    var selects: (Pod) -> Bool = { _ in true }

    /// - Parameters:
    ///   - author: Recorded with the cordon, so that nothing else uncordons the node.
    ///   - since: When the drain started, if known.
    ///   - awaitsTermination: Whether the drain waits for terminating pods to disappear.
    init(of node: Node, in snapshot: Snapshot, author: String, since: Timestamp? = nil, awaitsTermination: Bool = true)
    {
        self.node = node
        self.snapshot = snapshot
        self.author = author
        self.since = since
        self.awaitsTermination = awaitsTermination
    }

    /// Takes the next step of the drain.
    func advance(_ decision: inout Decision) -> State {
        guard node.isUnschedulable, node.annotation(Annotation.cordonedBy) != nil else {
            cordon(node, author: author, &decision)
            // The Pod watch may lag, and miss a pod that was scheduled just before the cordon.
            decision.relist(Pod.groupKind)
            return .cordoning
        }
        let pods = remainingPods
        if pods.isEmpty { return .drained }
        var budgets = DisruptionBudgets(snapshot)
        var waits: [Wait] = []
        for pod in pods {
            let name = "the pod \(pod.namespace)/\(pod.name)"
            if pod.isDeleting {
                waits.append(wait(.podTerminating, "\(name) is terminating", pod, "it ends"))
                continue
            }
            if pod.runsVirtualMachine {
                waits.append(evictVirtualMachine(in: pod, &decision))
                continue
            }
            switch budgets.reserve(for: pod) {
            case .allowed:
                decision.evict(pod)
                // The last eviction may have failed, for example because a webhook timed out.
                let failure = snapshot.waits.refusal(of: pod.key)?.wait
                waits.append(failure ?? wait(.podEvicting, "\(name) is being evicted", pod, "it ends"))
            case .exhausted(let budget):
                waits.append(
                    wait(
                        .podEvicting, "\(name) is evicted after others that the PodDisruptionBudget \(budget) covers",
                        pod, "those are evicted, and enough of them are ready on other nodes"))
            case .refused(let reason, let remedy):
                waits.append(wait(.evictionRefused, "\(name) cannot be evicted: \(reason)", pod, remedy))
            }
        }
        return .draining(waits)
    }

    /// KubeVirt's webhook takes the request for an eviction as the signal to migrate, and refuses it until the machine
    /// has left. Up to version 1.5, a budget covers the pod too, so the request has to be made regardless of budgets.
    private func evictVirtualMachine(in pod: Pod, _ decision: inout Decision) -> Wait {
        decision.evict(pod)
        let name = "\(pod.namespace)/\(pod.annotation("kubevirt.io/domain") ?? pod.name)"
        return snapshot.waits.refusal(of: pod.key)?.wait
            ?? wait(
                .podEvicting, "the virtual machine \(name) has not left \(node.name) yet", pod,
                "KubeVirt migrates it or shuts it down; stop it if it cannot migrate")
    }

    /// Returns the wait for the volumes of the evicted pods; `nil` once they are detached. The volumes of pods that
    /// stay, such as those of DaemonSets, stay attached.
    ///
    /// - Parameter limit: The name of the timeout that ends the wait.
    func waitForVolumes(limitedBy limit: String) -> Wait? {
        let pods = snapshot.list(Pod.self).filter { $0.nodeName == node.name && !$0.isFinished }
        let attached = node.json["status", "volumesAttached"]?.arrayValue ?? []
        let count = attached.count - Set(pods.flatMap(\.volumeClaims)).count
        guard count > 0 else { return nil }
        return Wait(
            .volumesAttached, "volumes that are still attached to the node \(node.name): \(count)", on: node.key,
            since: since, unblockedBy: "the storage driver detaches them, or \(limit) expires")
    }

    /// Whether the node is cordoned, and has no pods to evict.
    var isComplete: Bool { node.isUnschedulable && remainingPods.isEmpty }

    /// The pods that still have to be evicted or to terminate.
    var remainingPods: [Pod] { snapshot.list(Pod.self).filter(mustBeEvicted) }

    private func mustBeEvicted(_ pod: Pod) -> Bool {
        pod.nodeName == node.name && !pod.isFinished && !pod.isMirror && !pod.isFromDaemonSet
            && !wasScheduledDespiteCordon(pod) && selects(pod)
            && (awaitsTermination || !pod.isDeleting)
    }

    /// Whether the pod tolerates the cordon and was created after it, like the operators of Calico and Cilium. Evicting
    /// it would loop: the scheduler prefers the emptied node for its replacement too.
    private func wasScheduledDespiteCordon(_ pod: Pod) -> Bool {
        // Until the caller has recorded `since`, only the taint has the time of the cordon.
        let start = since ?? node.taints.first { $0.key == Taint.unschedulable }?.timeAdded
        guard let start, let created = pod.creationTimestamp else { return false }
        return created > start && pod.toleratesCordon
    }

    private func wait(_ reason: WaitReason, _ message: String, _ pod: Pod, _ unblockedBy: String) -> Wait {
        Wait(reason, message, on: pod.key, since: since, unblockedBy: unblockedBy)
    }
}

/// Cordons a node, and records whether a user had done so before.
func cordon(_ node: Node, author: String, _ decision: inout Decision) {
    var cordoned = node
    cordoned.isUnschedulable = true
    cordoned.annotations[Annotation.cordonedBy] = author
    cordoned.annotations[Annotation.cordonedBefore] = node.isUnschedulable ? "" : nil
    decision.update(cordoned, from: node)
}

/// Lifts Corbel's cordon. A cordon that a user had set before stays.
func uncordon(_ node: Node, _ decision: inout Decision) {
    var uncordoned = node
    if node.annotation(Annotation.cordonedBefore) == nil { uncordoned.isUnschedulable = false }
    uncordoned.annotations[Annotation.cordonedBy] = nil
    uncordoned.annotations[Annotation.cordonedBefore] = nil
    decision.update(uncordoned, from: node)
}
