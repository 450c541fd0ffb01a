import ClusterControllers
import ControlLoop
import CorbelAPI
import Reports

/// One update of a rollout, with the state of its cluster.
struct RolloutMember {
    private typealias Status = (FleetRollout.State, String)

    /// How long an unreachable site counts against the rollout, from its approval. A site that connects only once a
    /// day reports within this time.
    private static let unreachableTimeout = Duration.seconds(86_400)

    let name: String
    let update: ClusterUpdate?
    let cluster: EdgeCluster?
    let approvalTime: Timestamp
    var state = FleetRollout.State.skipped
    var message = "the update does not exist"

    /// - Parameter failure: Why the member has failed, according to the stored status.
    init(_ name: String, in namespace: String, failure: String?, _ snapshot: Snapshot, now: Timestamp) {
        let first = snapshot.get(ClusterUpdate.self, namespace: namespace, name: name)
        let owner = first.flatMap { snapshot.get(EdgeCluster.self, namespace: namespace, name: $0.clusterName) }
        let found = first.map { Self.currentStep(from: $0, of: owner, snapshot) }
        self.name = name
        update = found
        cluster = owner
        approvalTime = first?.approval.time ?? now
        if let found { (state, message) = status(of: found, now: now) }
        if let found, state == .updated, found.plan.steps.count > 1 {
            (state, message) = Self.status(afterStep: found, of: owner, snapshot)
        }
        if state == .updating, let found, found.isPaused, let quarantine = snapshot.quarantine(of: found) {
            message = "it is paused, and \(quarantine.message)"
        }
        // Reverting or deleting a cluster that the change has broken must not pass the change on to the next one.
        if state == .skipped, let failure { (state, message) = (.failed, failure) }
    }

    /// Returns the last approved step of an upgrade that takes several updates; otherwise the update itself.
    private static func currentStep(
        from first: ClusterUpdate, of cluster: EdgeCluster?, _ snapshot: Snapshot
    ) -> ClusterUpdate {
        guard first.plan.steps.count > 1, let cluster else { return first }
        return snapshot.list(ClusterUpdate.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .filter { $0.isApproved && $0.continues(first) }.max { $0.order < $1.order } ?? first
    }

    private static func status(afterStep step: ClusterUpdate, of cluster: EdgeCluster?, _ snapshot: Snapshot) -> Status
    {
        let latest = snapshot.get(ClusterUpdate.self, namespace: step.namespace, name: cluster?.latestRevision ?? "")
        if let latest, latest.order > step.order, latest.isAborted || !latest.continues(step) {
            return (.skipped, "its remaining steps were superseded or discarded")
        }
        let blocked = cluster?.waits.first { $0.reason == .approvalBlocked }
        return (.updating, blocked?.message ?? "its next step is \(step.plan.steps[1].title)")
    }

    /// The member as the status shows it. A site's message can have any length.
    var entry: FleetRollout.Entry {
        FleetRollout.Entry {
            $0.update = name
            $0.state = state
            $0.message = String(repairing: message.utf8.prefix(500))
        }
    }

    private func status(of update: ClusterUpdate, now: Timestamp) -> Status {
        if let failure = Self.failure(of: update) { return (.failed, failure) }
        guard let cluster, !cluster.isDeleting else { return (.skipped, "the cluster was deleted") }
        if update.needsDecision { return (.pending, "") }
        let isComplete = update.phase == .completed
        if !isComplete, update.isFinal || update.isAborted { return (.skipped, "it was superseded or discarded") }
        let running = ObjectName.order(ofRevision: cluster.currentRevision ?? update.fromRevision)
        if running > update.order { return (.skipped, "the cluster runs a later revision") }
        let problem = isComplete ? cluster.healthProblem : nil
        if let problem, cluster.gatingHealth.level == .red { return (.failed, problem) }
        if cluster.isSiteUnreachable || cluster.isRestored {
            let since = update.approval.time ?? approvalTime
            return (now < since + Self.unreachableTimeout ? .unreachable : .skipped, "its site is unreachable")
        }
        // The cache may have the completion before it has the cluster's health of that time.
        guard isComplete, running == update.order else { return (.updating, update.isPaused ? "it is paused" : "") }
        if let problem { return (.unhealthy, problem) }
        return (.updated, "")
    }

    /// A failure still counts once the cluster is repaired with another change, because the others would get this one.
    private static func failure(of update: ClusterUpdate) -> String? {
        if case .halted(let message)? = RolloutSummary(update).outcome { return message }
        guard update.isApproved, update.phase != .completed else { return nil }
        if update.isAborted { return "it was aborted" }
        return update.phase == .superseded && update.startedAt != nil ? "it was superseded before it completed" : nil
    }
}
