import APIMachinery
import ControlLoop
import CorbelAPI

/// Counts the ready pods of each workload for the timeline of a rehearsal.
extension SimulatedWorld {
    /// Records the changes since the last call. Does nothing outside a rehearsal.
    ///
    /// A pod counts as down when its host is, even if no API server is left to update its status.
    mutating func countWorkloads(at site: Int) {
        guard timeline != nil else { return }
        // The site's leader holds the control-plane endpoint's address.
        let isAPIAvailable = isUp(site: site) && leader(of: site) != nil
        timeline?.record(isAPIAvailable: isAPIAvailable, at: now)
        let position = SimulatedSite.WorkloadPosition(
            sites[site].apiServer, kubelets: sites[site].hosts.map { machines[$0].boots })
        if position == sites[site].countedAt { return }
        sites[site].countedAt = position
        let snapshot = sites[site].apiServer.snapshot
        var ready: [String: Int] = [:]
        for pod in snapshot.list(Pod.self) where pod.isReady && !pod.isDeleting && runs(pod, at: site) {
            ready[pod.controllerReference?.uid ?? "", default: 0] += 1
        }
        let workloads = workloads(at: site)
        let needed = Self.needed(by: workloads, in: snapshot.list(PodDisruptionBudget.self))
        for workload in workloads {
            let count = Timeline.Count(
                ready: ready[workload.uid] ?? 0, wanted: workload.replicas, needed: needed[workload.key] ?? 0, at: now)
            timeline?.record(count, in: workload.key)
        }
        // A pod without a controller is a workload of its own.
        for pod in snapshot.list(Pod.self) where pod.controllerReference == nil && !pod.isHook && !pod.isDeleting {
            let ready = pod.isReady && runs(pod, at: site) ? 1 : 0
            timeline?.record(Timeline.Count(ready: ready, wanted: 1, needed: 0, at: now), in: pod.key)
        }
    }

    /// Whether the containers of a pod have started since its host booted.
    private func runs(_ pod: Pod, at site: Int) -> Bool {
        sites[site].starts[pod.uid].map { machines[$0.host].boots == $0.boot } ?? false
    }

    /// Returns how many pods of each workload the budgets require. A budget that covers several workloads is skipped,
    /// since its minimum cannot be attributed to one.
    private static func needed(by workloads: [Unstructured], in budgets: [PodDisruptionBudget]) -> [ObjectKey: Int] {
        var needed: [ObjectKey: Int] = [:]
        for budget in budgets {
            let covered = workloads.filter { $0.namespace == budget.namespace && $0.isCovered(by: budget) }
            guard let workload = covered.first, covered.count == 1 else { continue }
            let kept = min(workload.replicas, budget.desiredHealthy(of: workload.replicas))
            needed[workload.key] = max(kept, needed[workload.key] ?? 0)
        }
        return needed
    }
}
