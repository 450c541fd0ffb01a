import ClusterControllers
public import CorbelAPI
import HubSync
import Planning
import Reports
public import ResourceClient

/// A request to abandon the site of a cluster, so that the hub creates the cluster again.
public struct ForceDetachRequest: Sendable {
    private let isForced: Bool
    private let deletesMachines: Bool

    /// - Parameters:
    ///   - isForced: Whether to detach the site even if some of its hosts are reachable.
    ///   - deletesMachines: Whether the user accepts that the hub deletes the cluster's virtual machines.
    public init(isForced: Bool, deletesMachines: Bool) {
        self.isForced = isForced
        self.deletesMachines = deletesMachines
    }

    /// Records the request in an EdgeCluster, and returns the cluster as written.
    ///
    /// - Throws: `UserFacingError` if there is no site, if it may still be running, or if it would lose virtual
    ///   machines without the user's consent.
    public func send(to cluster: ObjectKey, with client: any ResourceClient) async throws -> EdgeCluster {
        let claimed = try await client.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        return EdgeCluster(try await client.amend(cluster) { try patch(EdgeCluster($0), claimed: claimed) })
    }

    /// Returns the merge patch that requests the detachment.
    private func patch(_ cluster: EdgeCluster, claimed: [EdgeHost]) throws -> JSONValue {
        // A restored cluster may have pivoted after the backup.
        guard cluster.isAtSite || cluster.isRestored else {
            throw UserFacingError(
                "there is no site to detach: the hub owns \(cluster.name)",
                hint:
                    "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for")
        }
        guard deletesMachines || cluster.infrastructure == nil || cluster.isDeleting else {
            throw UserFacingError(
                "detaching the site of \(cluster.name) deletes its virtual machines with their disks",
                hint: "copy the disks that you need at the provider, then pass --delete-machines")
        }
        let reachable = claimed.filter { $0.isTrue(.reachable) }
        guard isForced || reachable.isEmpty else {
            throw UserFacingError(
                "hosts of the site are still reachable: \(reachable.map(\.name).joined(separator: ", "))",
                hint: "everything on them would be lost; pass --force to reset them anyway")
        }
        let unknown = claimed.filter { $0.condition(.reachable)?.status == .unknown }
        guard isForced || unknown.isEmpty else {
            throw UserFacingError(
                "the hub has just started and does not know yet whether these hosts are reachable: "
                    + unknown.map(\.name).joined(separator: ", "),
                hint: "try again after the heartbeat timeout, by default \(Defaults.heartbeatTimeout.goNotation)")
        }
        return EdgeCluster.mergePatch { $0.annotations = [Annotation.forceDetach: String(cluster.epoch)] }
    }
}
