import ClusterControllers
public import CorbelAPI

/// Summarizes an EdgeCluster's status for the CLI and the console.
public struct EdgeClusterSummary: Sendable {
    private let cluster: EdgeCluster

    public init(_ cluster: EdgeCluster) { self.cluster = cluster }

    /// The outcome, or `nil` while the cluster is still being reconciled.
    public var outcome: ClusterOutcome? {
        guard cluster.observedGeneration >= cluster.generation else { return nil }
        // The conditions still describe the profiles and packs as they were before a change.
        if cluster.hubWaits.contains(where: { $0.reason == .resolving }) { return nil }
        if let validationError { return .failed(validationError) }
        // The spec has not become a revision yet, or an approved update has not started yet.
        if cluster.isTrue(.reconciling) || upToDateReason == .resolving { return nil }
        if upToDateReason == .outsideWindow {
            // A later change gets its update only after the waiting update has finished.
            let (latest, open) = (cluster.latestRevision ?? "", cluster.openUpdates)
            return .outsideWindow(update: open.contains(latest) ? latest : open.last ?? latest)
        }
        // A halted update stays halted until its successor starts, which may require approval first.
        if !awaitsApproval, let haltMessage { return .failed(haltMessage) }
        if let update = blockedUpdate {
            return upToDateReason == .aborted ? .aborted(update: update) : .pendingApproval(update: update)
        }
        return isHealthy ? .healthy : nil
    }

    /// The cluster's waits. Those for the provider come first, because a missing machine causes the waits for its host.
    public var waits: [RecordedWait] {
        let all: [RecordedWait] = cluster.waits
        // No machine is created then, so such waits are out of date.
        if cluster.isDeleting || cluster.isRestored { return all }
        let causes: [WaitReason?] = [.providerFailed, .instanceDown, .creatingInstance]
        func rank(_ wait: RecordedWait) -> Int { causes.firstIndex(of: wait.reason) ?? causes.count }
        return all.sorted { rank($0) < rank($1) }
    }

    /// One line with the phase, the ready hosts, the health and the first wait.
    public var text: String {
        let wait = waits.first.map { "; waiting: \($0.message)" } ?? ""
        return "\(cluster.name): \(cluster.phase.rawValue), \(readiness), health \(cluster.healthLabel)\(wait)"
    }

    /// The ready hosts out of the desired ones, such as `2 of 3 hosts ready`.
    public var readiness: String { "\(cluster.readyHosts) of \(cluster.desiredHosts) hosts ready" }

    /// `status.health`. If it is absent, the level is `Unknown`.
    public var health: HealthStatus { cluster.health ?? HealthStatus() }

    /// Why the spec was rejected; `nil` if it was not.
    public var validationError: String? { cluster.validationError?.message }

    private var haltMessage: String? { cluster.waits.first { $0.reason == .halted }?.message }

    /// The name of the update to the latest revision, if it needs a user's decision.
    private var blockedUpdate: String? {
        guard let latest = cluster.latestRevision, cluster.currentRevision != nil else { return nil }
        let isBlocked = awaitsApproval || cluster.phase == .running && !cluster.runsDesiredRevision
        return isBlocked ? latest : nil
    }

    /// Unlike `status.waits`, the `UpToDate` condition never describes an earlier spec.
    private var upToDateReason: ConditionReason? { cluster.condition(.upToDate)?.reason }
    private var awaitsApproval: Bool { upToDateReason == .pendingApproval }

    /// Whether the health is Green, or Yellow only because of resource pressure or of pods that wait for room. These
    /// may last for months, and say nothing about a change.
    private var hasAcceptableHealth: Bool {
        let (level, findings) = (health.level, health.findings)
        if level == .green { return true }
        return level == .yellow && !findings.isEmpty
            && findings.allSatisfy { $0.reason == .resourceThreshold || $0.reason == .podUnschedulable }
    }

    /// Whether the site has reported since it received the current spec. Earlier counts refer to the hosts of the
    /// previous spec, and may match by coincidence.
    private var isReportCurrent: Bool { !cluster.isAtSite || cluster.membersGeneration >= cluster.generation }

    private var isHealthy: Bool {
        let desiredHosts = cluster.desiredHosts
        return cluster.phase == .running && hasAcceptableHealth && isReportCurrent && cluster.runsDesiredRevision
            && cluster.readyHosts == desiredHosts && cluster.hostCount == desiredHosts
    }
}
