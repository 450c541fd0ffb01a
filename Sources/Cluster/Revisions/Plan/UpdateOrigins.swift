public import CorbelAPI

/// The revision that each host runs before an update, as far as the cluster's revisions and updates tell.
///
/// A rollout that stopped halfway leaves the cluster split: hosts that it finished run its target, the others what they
/// ran before.
public struct UpdateOrigins: Sendable, Hashable {
    /// The revision that the update names as its start: the target of the last rollout that stopped halfway, or else
    /// what the cluster runs.
    public let start: ClusterRevision?
    private let running: ClusterRevision?
    private let moved: [String: ClusterRevision]

    /// Creates origins in which every host runs the same revision; `nil` for a cluster that does not exist yet.
    public init(_ revision: ClusterRevision?) {
        start = revision
        running = revision
        moved = [:]
    }

    /// - Parameters:
    ///   - current: The name of the revision that the cluster as a whole runs.
    ///   - revisions: The cluster's revisions.
    ///   - updates: The cluster's updates.
    public init(current: String?, revisions: [ClusterRevision], updates: [ClusterUpdate]) {
        let running = revisions.first { $0.name == current }
        let interrupted = updates.compactMap { update -> (update: ClusterUpdate, target: ClusterRevision)? in
            guard update.stoppedHalfway, let target = revisions.first(where: { $0.name == update.toRevision }),
                let running, running.precedes(target)
            else { return nil }
            return (update, target)
        }.sorted { $0.target.precedes($1.target) }
        self.running = running
        start = interrupted.last?.target ?? running
        moved = interrupted.reduce(into: [:]) { moved, entry in
            for host in entry.update.finishedHosts { moved[host] = entry.target }
        }
    }

    public func revision(of host: String) -> ClusterRevision? { moved[host] ?? running }

    /// Returns the newest Kubernetes version that any of the hosts runs.
    public func newestKubernetes(on hosts: [RolloutHost]) -> SemanticVersion? {
        hosts.compactMap { revision(of: $0.name).flatMap { SemanticVersion($0.kubernetesVersion) } }.max()
    }
}

extension ClusterUpdate {
    /// Whether the update gave hosts their tasks but did not complete.
    fileprivate var stoppedHalfway: Bool {
        switch phase {
        case .halted, .aborted, .superseded: json["status", "startedAt"] != nil
        case .pendingApproval, .progressing, .paused, .completed: false
        }
    }

    /// The hosts that the update finished.
    fileprivate var finishedHosts: [String] {
        (json["status", "hosts"]?.arrayValue ?? []).filter { $0["phase"]?.stringValue == "Done" }
            .compactMap { $0["name"]?.stringValue }
    }
}
