public import CorbelAPI
import ClusterControllers

/// Judges an EdgeCluster's status.
public struct ClusterJudgement: Sendable {
    private let cluster: EdgeCluster

    public init(_ cluster: EdgeCluster) { self.cluster = cluster }

    /// The outcome, or `nil` while the cluster is still being reconciled.
    public var outcome: ClusterOutcome? {
        // A status for an older generation says nothing about the current intent.
        guard cluster.observedGeneration >= cluster.generation else { return nil }
        if let refusal { return .failed(refusal) }
        // The intent has not become a revision yet, or an approved update has not started yet.
        if cluster.isTrue("Reconciling") || difference == "Resolving" { return nil }
        if difference == ClusterUpdate.outsideWindow {
            // A later change has no update yet, and follows the one that waits.
            let (latest, open) = (cluster.latestRevision ?? "", cluster.openUpdates)
            return .outsideWindow(update: open.contains(latest) ? latest : open.last ?? latest)
        }
        // A halted update stays halted until the next one begins, which may require approval first.
        if !awaitsApproval, let halt { return .failed(halt) }
        if let update = wantedUpdate { return wasAborted ? .aborted(update: update) : .pendingApproval(update: update) }
        return isHealthy ? .healthy : nil
    }

    /// A one-line summary: the phase, ready hosts, health, and the first wait.
    public var summary: String {
        let hosts = "\(readyHosts) of \(desiredHosts) hosts ready"
        let wait = WaitReason.all(of: cluster).first.map { "; waiting: \($0.message)" } ?? ""
        return "\(cluster.name): \(cluster.phase.rawValue), \(hosts), health \(health)\(wait)"
    }

    /// `Green`, `Yellow`, `Red` or `Unknown`.
    public var health: String { cluster.json["status", "health", "level"]?.stringValue ?? "Unknown" }
    public var readyHosts: Int { cluster.readyHosts }
    /// The number of hosts that the pools of the intent request.
    public var desiredHosts: Int { cluster.desiredHosts }

    /// Why the intent itself was refused, or `nil`.
    public var refusal: String? { cluster.refusal?.message }

    private var halt: String? { WaitReason.all(of: cluster).first { $0.reason == "Halted" }?.message }

    /// The update to the latest revision, if it cannot continue before a user decides.
    private var wantedUpdate: String? {
        guard let latest = cluster.latestRevision, cluster.currentRevision != nil else { return nil }
        let isOpen = awaitsApproval || cluster.phase == .running && !cluster.runsDesiredRevision
        return isOpen ? latest : nil
    }

    /// Why the cluster does not match its intent. Unlike the waits, this is never about an earlier intent.
    private var difference: String? { cluster.condition("UpToDate")?.reason }
    private var awaitsApproval: Bool { difference == ClusterUpdate.Phase.pendingApproval.rawValue }
    private var wasAborted: Bool { difference == ClusterUpdate.Phase.aborted.rawValue }

    /// Whether nothing is wrong except that hosts are busy or their disks fill up. That may last for months, and says
    /// nothing about a change.
    private var isWell: Bool {
        let reasons = cluster.json["status", "health", "reasons"]?.arrayValue ?? []
        return health == "Green"
            || health == "Yellow" && !reasons.isEmpty && reasons.allSatisfy { $0["reason"] == "ResourceThreshold" }
    }

    /// Whether the site has reported since it received the current intent. Until then, its hosts are those of the
    /// intent before, and may be just as many.
    private var isReportCurrent: Bool {
        !cluster.isAtSite || cluster.json["status", "membersGeneration"]?.intValue ?? 0 >= cluster.generation
    }

    private var isHealthy: Bool {
        cluster.phase == .running && isWell && isReportCurrent && cluster.runsDesiredRevision
            && readyHosts == desiredHosts && cluster.json["status", "hosts"]?.intValue ?? 0 == desiredHosts
    }
}
