public import CorbelAPI

/// The revision that each host runs before an update, derived from the cluster's revisions and updates.
///
/// After an interrupted rollout, the hosts that finished run its target, and the others their previous revision.
public struct UpdateOrigins: Sendable, Hashable {
    /// The update's `fromRevision`: the target of the last interrupted rollout, or else the cluster's current revision.
    public private(set) var start: ClusterRevision?
    /// The revision whose objects the site applies. An update changes them only after its last host.
    private(set) var applied: ClusterRevision?
    private(set) var running: ClusterRevision?
    private var updatedHosts: [String: ClusterRevision]

    /// Creates origins in which every host runs the same revision; `nil` for a new cluster.
    public init(_ revision: ClusterRevision?) {
        start = revision
        applied = revision
        running = revision
        updatedHosts = [:]
    }

    /// - Parameters:
    ///   - current: The name of the revision that the cluster as a whole runs.
    ///   - revisions: The cluster's revisions.
    ///   - updates: The cluster's updates.
    public init(current: String?, revisions: [ClusterRevision], updates: [ClusterUpdate]) {
        let running = revisions.first { $0.name == current }
        let interrupted = updates.compactMap { update -> (update: ClusterUpdate, target: ClusterRevision)? in
            guard update.wasInterrupted, let target = revisions.first(where: { $0.name == update.toRevision }),
                let running, running.precedes(target)
            else { return nil }
            return (update, target)
        }.sorted { $0.target.precedes($1.target) }
        self.running = running
        start = interrupted.last?.target ?? running
        let last = interrupted.last { $0.update.layerRollout != nil }
        applied = last?.update.layerRollout?.isReverted == false ? last?.target : running
        updatedHosts = interrupted.reduce(into: [:]) { updatedHosts, entry in
            // Nothing remains of an update that had only layers, and has reverted them.
            guard entry.update.layerRollout?.isReverted != true || entry.update.plan.impact.touchesHosts else { return }
            for host in entry.update.hostStatuses where host.phase == .done { updatedHosts[host.name] = entry.target }
        }
    }

    /// The revisions that the update starts from, each once, oldest first.
    public var revisions: [ClusterRevision] {
        let all = [start, applied, running].compactMap(\.self) + Array(updatedHosts.values)
        return Dictionary(all.map { ($0.name, $0) }) { $1 }.values.sorted { $0.precedes($1) }
    }

    /// Returns the origins with each revision replaced by its namesake in `copies`, such as its embedded form.
    public func replacing(_ copies: [ClusterRevision]) -> UpdateOrigins {
        let copy = { (revision: ClusterRevision) in copies.first { $0.name == revision.name } ?? revision }
        var replaced = self
        replaced.start = start.map(copy)
        replaced.applied = applied.map(copy)
        replaced.running = running.map(copy)
        replaced.updatedHosts = updatedHosts.mapValues(copy)
        return replaced
    }

    public func revision(of host: String) -> ClusterRevision? { updatedHosts[host] ?? running }

    /// Returns the newest Kubernetes version that any of the hosts runs.
    public func newestKubernetes(on hosts: [PlannedHost]) -> SemanticVersion? {
        hosts.compactMap { revision(of: $0.name).flatMap { SemanticVersion($0.kubernetesVersion) } }.max()
    }
}

extension ClusterUpdate {
    /// Whether the update started, and stopped before it completed.
    fileprivate var wasInterrupted: Bool {
        switch self.phase {
        case .halted, .aborted, .superseded: self.startedAt != nil
        case .pendingApproval, .progressing, .paused, .completed: false
        }
    }
}

extension [ClusterUpdate] {
    /// The updates sorted by `startedAt` and then by name. Updates that have not started come first.
    var sortedByStart: [ClusterUpdate] {
        let keyed = map { (start: $0.startedAt?.microseconds ?? .min, name: $0.name, update: $0) }
        return keyed.sorted { ($0.start, $0.name) < ($1.start, $1.name) }.map { $0.update }
    }
}
