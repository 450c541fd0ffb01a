import CorbelAPI
import ClusterControllers

/// The patch that `corbel reclaim` writes, and the conditions under which it refuses to.
struct SiteReclaim: Sendable {
    /// Whether to give up a site even if some of its hosts are reachable.
    var isForced = false

    /// Returns the patch that gives up the site of a cluster.
    ///
    /// - Parameter hosts: The hosts in the cluster's namespace.
    /// - Throws: ``CommandFailure`` if there is no site, or if it is still alive.
    func patch(_ cluster: EdgeCluster, hosts: [EdgeHost]) throws -> JSONValue {
        // The site of a restored cluster may have begun after the backup.
        guard cluster.isAtSite || cluster.isRestored else {
            throw CommandFailure(
                "there is no site to give up: the hub itself runs the cluster \(cluster.name)",
                hint:
                    "run `corbel explain \(cluster.name) -n \(cluster.namespace)` to see what it is waiting for")
        }
        let claimed = hosts.filter { $0.consumerCluster == cluster.name }
        let heard = claimed.filter { $0.isTrue("Reachable") }
        guard isForced || heard.isEmpty else {
            throw CommandFailure(
                "hosts of the site are still reachable: \(heard.map(\.name).joined(separator: ", "))",
                hint: "everything on them would be lost; pass --force to reset them anyway")
        }
        let unknown = claimed.filter { $0.condition("Reachable")?.status == .unknown }
        guard isForced || unknown.isEmpty else {
            throw CommandFailure(
                "the hub has just started, and does not know yet whether hosts of the site are reachable: "
                    + unknown.map(\.name).joined(separator: ", "),
                hint: "try again in five minutes")
        }
        return ["metadata": ["annotations": [Annotation.reclaim: .string(String(cluster.epoch))]]]
    }
}
