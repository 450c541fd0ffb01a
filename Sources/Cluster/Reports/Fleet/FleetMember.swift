public import CorbelAPI
import ClusterControllers
public import Revisions

/// A cluster of a fleet, and one of its updates.
public struct FleetMember: Sendable {
    public var cluster: EdgeCluster
    public var update: ClusterUpdate
    /// Why the update must not be approved in a wave; `nil` if it may be.
    public var objection: String?

    public init(cluster: EdgeCluster, update: ClusterUpdate, objection: String? = nil) {
        self.cluster = cluster
        self.update = update
        self.objection = objection
    }

    private static let silence = "its site is unreachable"
    /// The reasons of a Yellow health that say nothing about an update: some hosts are always busy, and a halted update
    /// makes way for the next one.
    private static let tolerated = ["ResourceThreshold", "UpdateHalted"]

    /// Whether the update may be approved in a wave. A site that is silent would show nothing about the change.
    public var isPending: Bool {
        update.awaitsApproval && !update.isAborted && objection == nil && !isSilent
    }

    /// Decides whether the update may be approved in a wave: its cluster has to be well, the approval has to cover it,
    /// and nothing in its forecast may speak against it. What no rehearsal can show, the first wave does.
    ///
    /// - Parameter preflight: The current findings about the cluster and its hosts. Without it, the findings of
    ///   the rehearsal apply.
    public mutating func review(for approval: Approval, after preflight: Preflight?) {
        objection = isSilent ? Self.silence : problem
        if objection != nil { return }
        do {
            _ = try approval.patch(update)
            let forecast = UpdateForecast(of: update, after: preflight)
            if let forecast, !forecast.isUnsafe { return }
            let sentence = ForecastText(update: update, after: preflight).sentence ?? "there is no forecast"
            let finding = (preflight?.findings ?? forecast?.findings ?? []).first?.message
            objection = [sentence, finding].compactMap(\.self).joined(separator: ": ")
        } catch {
            objection = error.message
        }
    }

    // MARK: What the site has reported

    var isSilent: Bool { SiteContact(cluster, hosts: []).isSilent }

    /// The worst problem in the last report of the cluster's health; `nil` if the cluster is well.
    var problem: String? {
        let level = report["level"]?.stringValue ?? "Unknown"
        let reasons = (report["reasons"]?.arrayValue ?? []).filter {
            level == "Red" || !Self.tolerated.contains($0["reason"]?.stringValue ?? "")
        }
        if let reason = reasons.first { return reason["message"]?.stringValue ?? "its health is \(level)" }
        return ["Green", "Yellow"].contains(level) ? nil : "its health is \(level)"
    }

    private var report: JSONValue {
        let health = cluster.json["status", "health"] ?? [:]
        return health["reported"] ?? health
    }

    /// When the hub noticed that the site is silent.
    private var silentSince: Timestamp? { isSilent ? cluster.condition("Ready")?.lastTransitionTime : nil }

    // MARK: Standing

    /// Returns how far the cluster is, or `nil` if it is not part of the rollout.
    ///
    /// - Parameters:
    ///   - offered: When the first and the last of the updates that the rollout is about were created. A finished
    ///     update that went well counts if it was approved after the last of them; one that did not, after the first.
    ///   - lastProblem: When the cluster was last seen with a ``problem``.
    func standing(
        among offered: ClosedRange<Timestamp>?, soak: Duration, lastProblem: Timestamp?, now: Timestamp
    ) -> FleetRollout.Standing? {
        if isPending { return .pending }
        if update.awaitsApproval { return update.isAborted ? nil : .leftOut(objection ?? Self.silence) }
        let approved = update.approvalTime ?? update.creationTimestamp ?? now
        // A halted update makes way for the next one.
        if update.isFinal || update.phase == .halted && cluster.latestRevision != update.toRevision {
            guard let offered, update.isApproved, approved >= offered.lowerBound else { return nil }
        }
        switch RolloutJudgement(update).outcome {
        case .completed: break
        case .superseded, .deleted: return nil
        case .halted(let message): return .failed(message)
        case .aborted: return cluster.runsDesiredRevision ? nil : .failed("its update was aborted")
        case .paused, .pendingApproval, .outsideWindow, nil:
            if update.isAborted { return .failed("its update is being aborted") }
            return isSilent ? silence(since: approved, now: now) : .updating
        }
        // Another update may have followed.
        if let current = cluster.currentRevision, current != update.toRevision { return nil }
        let problem = problem
        if let problem, report["level"] == "Red" { return .failed(problem) }
        if problem == nil, let offered, approved < offered.upperBound { return nil }
        let healthySince = max(approved, update.completionTime ?? approved, lastProblem ?? approved)
        let lastHeard = isSilent ? (silentSince ?? approved) - HealthThresholds.unreachableAfter : now
        if problem == nil, healthySince + soak <= lastHeard { return .updated }
        if isSilent { return silence(since: approved, now: now) }
        return problem.map(FleetRollout.Standing.unhealthy) ?? .soaking
    }

    /// Returns the standing of a silent cluster. The update may be why it is silent, unless it was silent before.
    private func silence(since approved: Timestamp, now: Timestamp) -> FleetRollout.Standing {
        let wasSilent = silentSince.map { $0 <= approved } ?? false
        return .unreachable(isAwaited: !wasSilent && now < approved + FleetRollout.patience)
    }
}

extension ClusterUpdate {
    /// When the update was approved, by the hub's clock.
    var approvalTime: Timestamp? {
        json["spec", "approval", "time"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }

    /// When the update was complete, by the site's clock.
    fileprivate var completionTime: Timestamp? {
        json["status", "completedAt"]?.stringValue.flatMap(Timestamp.init(rfc3339:))
    }
}
