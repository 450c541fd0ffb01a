import ClusterControllers
public import CorbelAPI
public import Revisions

/// A cluster of a fleet, and one of its updates.
public struct FleetMember: Sendable {
    public var cluster: EdgeCluster
    public var update: ClusterUpdate
    /// Why the update must not be approved in a wave; `nil` if it may be.
    public var blocker: String?

    public init(cluster: EdgeCluster, update: ClusterUpdate, blocker: String? = nil) {
        self.cluster = cluster
        self.update = update
        self.blocker = blocker
    }

    private static let unreachableMessage = "its site is unreachable"
    /// The findings that do not block an update unless the health is Red: some hosts are always busy, and the next
    /// update supersedes a halted one.
    private static let toleratedFindings: [HealthStatus.Reason?] = [.resourceThreshold, .updateHalted]

    /// Whether the update may be approved in a wave. An unreachable site could not report the result.
    public var isPending: Bool { update.needsDecision && blocker == nil && !cluster.isSiteUnreachable }

    /// Sets ``blocker`` unless the cluster is healthy, `approval` covers the update, and the forecast is not unsafe.
    /// Effects that a rehearsal cannot show are no blocker: the first wave tests them.
    ///
    /// - Parameter preflight: The current findings about the cluster and its hosts. Without it, the findings of
    ///   the rehearsal apply.
    public mutating func review(for approval: Approval, after preflight: Preflight?) {
        blocker = cluster.isSiteUnreachable ? Self.unreachableMessage : problem
        if blocker != nil { return }
        do {
            _ = try approval.patch(update)
            let forecast = ForecastRecord(of: update, after: preflight)
            if let forecast, !forecast.isUnsafe { return }
            let sentence = ForecastText(update: update, after: preflight).sentence ?? "there is no forecast"
            let finding = (preflight?.findings ?? forecast?.findings ?? []).first?.message
            blocker = [sentence, finding].compactMap(\.self).joined(separator: ": ")
        } catch {
            blocker = error.message
        }
    }

    /// The worst problem in the cluster's last known health; `nil` if there is none.
    var problem: String? {
        let health = cluster.lastKnownHealth ?? HealthStatus()
        let level = health.level
        let fallback = "its health is \(level.rawValue)"
        if let finding = health.findings.first(where: { level == .red || !Self.toleratedFindings.contains($0.reason) })
        {
            return finding.message.isEmpty ? fallback : finding.message
        }
        return level == .green || level == .yellow ? nil : fallback
    }

    /// Returns the cluster's status in the rollout; `nil` if it is not part of the rollout.
    ///
    /// - Parameters:
    ///   - created: The range of the creation times of the rollout's updates. A finished update belongs to the rollout
    ///     if it succeeded and was approved after the end of this range, or failed and was approved after its start.
    ///   - lastProblem: When the cluster was last seen with a ``problem``.
    func status(
        among created: ClosedRange<Timestamp>?, soak: Duration, lastProblem: Timestamp?, now: Timestamp
    ) -> FleetRollout.Status? {
        if isPending { return .pending }
        if update.awaitsApproval { return update.isAborted ? nil : .leftOut(blocker ?? Self.unreachableMessage) }
        // The approval time is from the hub's clock, the completion time from the site's.
        let approved = update.approval.time ?? update.creationTimestamp ?? now
        let isUnreachable = cluster.isSiteUnreachable
        // A halted update counts as finished once there is a newer revision.
        if update.isFinal || update.phase == .halted && cluster.latestRevision != update.toRevision {
            guard let created, update.isApproved, approved >= created.lowerBound else { return nil }
        }
        switch RolloutSummary(update).outcome {
        case .completed: break
        case .superseded, .deleted: return nil
        case .halted(let message): return .failed(message)
        case .aborted: return cluster.runsDesiredRevision ? nil : .failed("its update was aborted")
        case .paused, .pendingApproval, .outsideWindow, nil:
            if update.isAborted { return .failed("its update is being aborted") }
            return isUnreachable ? unreachableStatus(approved: approved, now: now) : .updating
        }
        // Another update may have followed.
        if let current = cluster.currentRevision, current != update.toRevision { return nil }
        let problem = problem
        if let problem, cluster.lastKnownHealth?.level == .red { return .failed(problem) }
        if problem == nil, let created, approved < created.upperBound { return nil }
        let healthySince = max(approved, update.completedAt ?? approved, lastProblem ?? approved)
        let lastHeartbeat = isUnreachable ? cluster.lastHeartbeatTime : now
        if problem == nil, let lastHeartbeat, healthySince + soak <= lastHeartbeat { return .updated }
        if isUnreachable { return unreachableStatus(approved: approved, now: now) }
        return problem.map(FleetRollout.Status.unhealthy) ?? .soaking
    }

    /// The update may have caused the outage, unless the site was already unreachable at the approval.
    private func unreachableStatus(approved: Timestamp, now: Timestamp) -> FleetRollout.Status {
        let unreachableSince = cluster.condition(.ready)?.lastTransitionTime
        let predatesApproval = unreachableSince.map { $0 <= approved } ?? false
        return .unreachable(isAwaited: !predatesApproval && now < approved + FleetRollout.unreachableTimeout)
    }
}
