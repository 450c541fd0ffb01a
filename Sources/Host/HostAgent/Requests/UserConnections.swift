import CorbelAPI
import Effects
import HostStorage
import HubConnection
import Logging
import SiteServices

/// Connects users to the API servers of this host's site, through the hub.
///
/// The connections lead only to the host's balancer. TLS runs between the user and the API server.
struct UserConnections: Sendable {
    let namespace: String
    let effects: HostEffects
    let hub: HubLink
    let access: SiteAccess
    let logger: Logger

    /// Opens this host's end of the connection that the hub has offered, and forwards it until it ends.
    func serve(cluster: String, id: String) async {
        do {
            guard try await access.isControlPlaneHost() else { return }
            let key = EdgeCluster.key(namespace: namespace, name: cluster)
            let connection = try await hub.connection(forUserOf: key, id: id)
            try await effects.balancer.forward(connection, to: access.balancer)
        } catch {
            // Usually another host was faster. Otherwise, the user notices a broken connection.
            logger.debug("a user's connection ended", metadata: ["cluster": "\(cluster)", "error": "\(error)"])
        }
    }
}
