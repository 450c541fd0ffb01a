import APIMachinery
import ControlLoop
import CorbelAPI

/// The PodDisruptionBudgets of a snapshot, and the disruptions that each still allows in this reconcile pass.
struct DisruptionBudgets {
    enum Verdict {
        case allowed
        /// Other evictions of this pass have used all disruptions of the named budget.
        case exhausted(String)
        /// The eviction is not allowed, for the given reason.
        case refused(String, remedy: String)
    }

    /// The budgets with a valid selector.
    private var budgets: [(budget: PodDisruptionBudget, selector: LabelSelector, remaining: Int)]

    init(_ snapshot: Snapshot) {
        budgets = snapshot.list(PodDisruptionBudget.self).compactMap { budget in
            guard let selector = LabelSelector(of: budget) else { return nil }
            return (budget, selector, budget.disruptionsAllowed)
        }
    }

    /// Reserves a disruption for `pod`, if its eviction needs one.
    mutating func reserve(for pod: Pod) -> Verdict {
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
        guard budgets[index].remaining > 0 else {
            let budget = budgets[index].budget
            let name = "\(budget.namespace)/\(budget.name)"
            if budget.disruptionsAllowed > 0 { return .exhausted(name) }
            return .refused(
                "the PodDisruptionBudget \(name) allows no disruption: "
                    + "\(budget.currentHealthy) of the required \(budget.desiredHealthy) pods are healthy",
                remedy: "another pod that the budget covers becomes ready, or the budget is changed")
        }
        budgets[index].remaining -= 1
        return .allowed
    }
}
