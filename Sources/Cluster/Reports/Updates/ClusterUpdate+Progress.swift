import ClusterControllers
public import CorbelAPI
import Revisions

extension ClusterUpdate {
    /// A sentence with the phase and the number of updated hosts.
    public var sentence: String { "update \(citation) of \(self.clusterName) is \(phaseText); \(completion)" }

    /// The updated hosts out of all affected ones, such as `1 of 3 hosts are done`.
    public var completion: String {
        totalHosts == 0 ? "no host is affected" : "\(self.updatedHosts) of \(totalHosts) hosts are done"
    }

    /// Whether the update awaits approval, and no user has discarded it.
    public var needsDecision: Bool { awaitsApproval && !self.isAborted }

    /// `displayPhase`, or `Resuming` from `corbel rollout resume` until the site reports on the update again.
    public var phaseText: String {
        (awaitsRetry || awaitsResumption) && !self.isAborted ? "Resuming" : displayPhase.rawValue
    }

    /// Whether a user has resumed a paused update, and its site still reports the pause.
    private var awaitsResumption: Bool {
        self.phase == .paused && !self.isPaused && waits.contains { $0.reason == .paused }
    }

    /// The hosts that the update affects, in plan order. The plan also lists unaffected hosts.
    public var touchedHosts: [String] { self.plan.hosts.filter { $0.impact.touchesHosts }.map(\.name) }

    /// The number of hosts that the update affects: the planned number until the status reports one.
    public var totalHosts: Int { self.affectedHosts ?? touchedHosts.count }

    /// The downtime that has not been approved yet: the plan's, or what the site has found since.
    public var missingDowntime: String? {
        guard !isFinal, !self.approval.allowsDowntime else { return nil }
        let found = waits.first { $0.reason == .downtimeNotApproved }
        return self.plan.downtime ?? found?.message
    }

    /// Whether Kubernetes is down, so that the update runs only if it is approved as a repair.
    public var awaitsRepairApproval: Bool {
        !isFinal && !self.approval.isRepair && waits.contains { $0.reason == .kubernetesDown }
    }

    /// Whether a user has requested another attempt at a halted update, and its site has not started it yet.
    var awaitsRetry: Bool {
        self.phase == .halted && annotation(Annotation.retry).flatMap { Int($0) } == self.attempt + 1
    }

    /// What ends a halt; `nil` until the cluster's owner has reported it. Only the owner knows whether the hosts can
    /// still retry or revert.
    public var haltRemedy: String? {
        waits.first { $0.reason == .halted && !$0.unblockedBy.isEmpty }?.unblockedBy
    }

    /// The heading for the log of the pod because of which the update has halted.
    public var failedLogTitle: String {
        let pod = self.layerRollout?.failedPod
        return "Last log lines of \(pod?.container ?? "") in \(pod?.namespace ?? "")/\(pod?.name ?? "")"
    }

    /// The latest time in the update's status. The site's clock may be ahead of the reader's.
    public var latestReportTime: Timestamp? {
        self.hostStatuses.flatMap { [$0.since, $0.startedAt, $0.completedAt] }.compactMap { $0 }.max()
    }

    /// The progress of each host, in the order of the plan, followed by hosts that the plan does not list.
    public var orderedHostStatuses: [HostRolloutStatus] {
        let planned = self.plan.hosts.map(\.name)
        let reported = self.hostStatuses
        return planned.compactMap { name in reported.first { $0.name == name } }
            + reported.filter { !planned.contains($0.name) }
    }
}
