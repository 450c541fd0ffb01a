import APIMachinery
import ControlLoop
import CorbelAPI

/// Drains a node without violating a PodDisruptionBudget: cordons it, evicts the pods that may go, and names those
/// that may not.
///
/// DaemonSet pods, mirror pods and finished pods stay, as with `kubectl drain --ignore-daemonsets`. So do pods that
/// came to the node after it was cordoned.
struct NodeDrain {
    enum State {
        case cordoning
        /// Pods are left. The waits name those that a budget protects, with the budget.
        case draining([Wait])
        case drained
    }

    private let node: Node
    private let snapshot: Snapshot
    private let author: String
    private let since: Timestamp?
    private let awaitsEnd: Bool

    /// - Parameters:
    ///   - author: Recorded with the cordon, so that only its author lifts it.
    ///   - since: When the drain began, if that is known.
    ///   - awaitsEnd: Whether pods that are terminating still hold up the drain.
    init(of node: Node, in snapshot: Snapshot, author: String, since: Timestamp? = nil, awaitsEnd: Bool = true) {
        self.node = node
        self.snapshot = snapshot
        self.author = author
        self.since = since
        self.awaitsEnd = awaitsEnd
    }

    /// Takes the next step of the drain.
    func advance(_ decision: inout Decision) -> State {
        guard node.isUnschedulable, node.annotation(Annotation.cordonedBy) != nil else {
            cordon(node, author: author, &decision)
            // The watch of the pods may not have shown yet what came to the node just before.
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
                waits.append(wait("PodTerminating", "\(name) is terminating", pod, "it ends"))
                continue
            }
            switch budgets.take(pod) {
            case .allowed:
                decision.evict(pod)
                // The last attempt may have failed, such as because of a webhook that does not answer.
                let failure = snapshot.waits.refusal(of: pod.key)?.wait
                waits.append(failure ?? wait("PodEvicting", "\(name) is being evicted", pod, "it ends"))
            case .usedUp(let budget):
                waits.append(
                    wait(
                        "PodEvicting", "\(name) is evicted after others that the PodDisruptionBudget \(budget) covers",
                        pod, "those are evicted, and enough of them are ready on other nodes"))
            case .refused(let refusal, let remedy):
                waits.append(wait("EvictionRefused", "\(name) cannot be evicted: \(refusal)", pod, remedy))
            }
        }
        return .draining(waits)
    }

    /// The pods that still have to go.
    var remainingPods: [Pod] { snapshot.list(Pod.self).filter(mustLeave) }

    private func mustLeave(_ pod: Pod) -> Bool {
        pod.nodeName == node.name && !pod.isFinished && !pod.isMirror && !pod.isFromDaemonSet && !hasReturned(pod)
            && (awaitsEnd || !pod.isDeleting)
    }

    /// Whether the pod tolerates the cordon and was created during it, as those of Calico's and Cilium's operators may
    /// be. Evicting it would achieve nothing: the scheduler prefers an emptied node, and its successor would come too.
    private func hasReturned(_ pod: Pod) -> Bool {
        // Until the start is recorded, only the taint says when.
        let start = since ?? node.taints.first { $0.key == Taint.unschedulable }?.timeAdded
        guard let start, let created = pod.creationTimestamp else { return false }
        return created > start && pod.toleratesCordon
    }

    private func wait(_ reason: String, _ message: String, _ pod: Pod, _ unblockedBy: String) -> Wait {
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

/// Uncordons a node if `author` cordoned it. A cordon that a user had set before stays.
func uncordon(_ node: Node, author: String, _ decision: inout Decision) {
    guard node.annotation(Annotation.cordonedBy) == author else { return }
    var open = node
    if node.annotation(Annotation.cordonedBefore) == nil { open.isUnschedulable = false }
    open.annotations[Annotation.cordonedBy] = nil
    open.annotations[Annotation.cordonedBefore] = nil
    decision.update(open, from: node)
}

/// The budgets of a snapshot, and how many disruptions one decision has left of each.
struct DisruptionBudgets {
    enum Answer {
        case allowed
        /// The decision evicts as many other pods as this budget allows.
        case usedUp(String)
        /// Contains the reason, and what would end it.
        case refused(String, remedy: String)
    }

    /// The budgets with a valid selector.
    private var budgets: [(budget: PodDisruptionBudget, selector: LabelSelector, left: Int)]

    init(_ snapshot: Snapshot) {
        budgets = snapshot.list(PodDisruptionBudget.self).compactMap { budget in
            guard let selector = LabelSelector(of: budget) else { return nil }
            return (budget, selector, budget.json["status", "disruptionsAllowed"]?.intValue ?? 0)
        }
    }

    /// Uses one disruption for the pod if it needs one.
    mutating func take(_ pod: Pod) -> Answer {
        guard pod.isSubjectToBudgets else { return .allowed }
        let matching = budgets.indices.filter {
            budgets[$0].budget.namespace == pod.namespace && budgets[$0].selector.matches(pod.labels)
        }
        if matching.count > 1 {
            let names = matching.map { budgets[$0].budget.name }.joined(separator: ", ")
            return .refused(
                "it has more than one PodDisruptionBudget, which Kubernetes does not support: \(names)",
                remedy: "only one of them covers the pod")
        }
        guard let index = matching.first, budgets[index].budget.counts(pod) else { return .allowed }
        guard budgets[index].left > 0 else {
            let (name, status) = (budgets[index].budget.name, budgets[index].budget.status)
            if (status["disruptionsAllowed"]?.intValue ?? 0) > 0 { return .usedUp("\(pod.namespace)/\(name)") }
            let healthy = status["currentHealthy"]?.intValue ?? 0
            let needed = status["desiredHealthy"]?.intValue ?? 0
            return .refused(
                "the PodDisruptionBudget \(pod.namespace)/\(name) allows no disruption: "
                    + "\(healthy) of the required \(needed) pods are healthy",
                remedy: "another pod that the budget covers becomes ready, or the budget is changed")
        }
        budgets[index].left -= 1
        return .allowed
    }
}

extension LabelSelector {
    /// Creates the selector in an object's spec. `nil` if there is none, or an invalid one, which selects nothing.
    init?(of object: some Resource) {
        guard let given = object.spec["selector"], let selector = try? Self(object: given, at: "spec.selector") else {
            return nil
        }
        self = selector
    }
}
