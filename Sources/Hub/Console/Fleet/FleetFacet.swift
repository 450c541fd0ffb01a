import CorbelAPI
import Reports
import WebUI

/// A way to divide the fleet, by which its page counts and filters. The raw value is the parameter of the address.
enum FleetFacet: String, CaseIterable {
    case health
    case version
    case update

    /// The clusters that are alike in one facet.
    struct Group: Sendable, Hashable {
        /// The value of the parameter.
        let value: String
        let label: String
        let tone: Tone?

        fileprivate init(_ value: String, _ label: String, _ tone: Tone? = nil) {
            (self.value, self.label, self.tone) = (value, label, tone)
        }
    }

    var title: String {
        switch self {
        case .health: "Health"
        case .version: "Kubernetes"
        case .update: "Updates"
        }
    }

    func group(of cluster: ClusterRow) -> Group {
        switch self {
        case .health: Self.health(of: cluster)
        case .version: cluster.kubernetesVersion.map { Group($0, $0) } ?? Group("none", "Not running yet")
        case .update: Self.update(of: cluster)
        }
    }

    /// Returns groups in the order of their display: the most urgent, or the newest version, first.
    func sorted(_ groups: some Sequence<Group>) -> [Group] {
        let byValue = groups.sorted { $0.value < $1.value }
        if self == .version { return byValue.newestFirst(by: \.value) }
        return Tone.allCases.flatMap { tone in byValue.filter { $0.tone == tone } }
    }

    /// Unlike a cluster's status, its health does not depend on its updates.
    private static func health(of cluster: ClusterRow) -> Group {
        if cluster.site.isShutDown { return Group("shut-down", "Shut down", .neutral) }
        if cluster.site.isUnreachable { return Group("unreachable", "Unreachable", .neutral) }
        if cluster.status.tone == .danger { return Group("failing", "Needs attention", .danger) }
        if cluster.phase == .deleting { return Group("deleting", "Being deleted", .progress) }
        guard cluster.phase == .running || cluster.phase == .updating else {
            return Group("provisioning", "Being provisioned", .progress)
        }
        // The health of a restored cluster is as old as the backup.
        return switch cluster.status.tone == .neutral ? HealthStatus.Level.unknown : cluster.health {
        case .green: Group("healthy", "Healthy", .success)
        case .yellow: Group("degraded", "Degraded", .warning)
        case .red, .unknown: Group("unknown", "Unknown", .neutral)
        }
    }

    private static func update(of cluster: ClusterRow) -> Group {
        guard let update = cluster.pendingUpdate else {
            if cluster.isUpToDate { return Group("none", "Up to date", .success) }
            return Group("aborted", "Out of sync", .warning)
        }
        if update.needsDecision { return Group("approval", "Pending approval", .attention) }
        if update.phase == .halted { return Group("halted", "Halted", .danger) }
        // An update that waits for its window has the phase Paused too, but continues by itself.
        if update.status.tone == .attention { return Group("paused", "Paused", .attention) }
        return Group("running", "Approved or under way", .progress)
    }
}
