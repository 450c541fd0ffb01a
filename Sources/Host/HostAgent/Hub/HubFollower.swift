import CorbelAPI
import Effects
import HubSync
import Logging
import PKI
import ResourceClient

/// Follows the host's cluster to another hub. The host learns of that from its hub, or else from its site.
struct HubFollower: Sendable {
    let configuration: AgentConfiguration
    let registration: HostRegistrationRecord
    let access: SiteAccess
    let logger: Logger

    /// Returns when the host has saved another hub. The agent then has to start again.
    func run() async throws {
        var (tested, lastError) = ("", "")
        while true {
            let move = access.hub.session.value.instructions?.move
            let known: [HubAssignment?] = [access.assignedHub.value, move?.phase == .left ? move?.hub : nil]
            for case let next? in known
            where next.supersedes(configuration.assignedHub, hostCA: registration.caBundle.text) {
                return try await follow(next)
            }
            if let move, move.phase == .leaving, move.id != tested {
                do {
                    try await access.hub.testRegistration(at: move.hub, as: registration)
                    tested = move.id
                } catch let error as StatusError {
                    logger.log(
                        level: error.message == lastError ? .debug : .warning,
                        "cannot register at the hub that the cluster moves to", metadata: ["error": "\(error.message)"])
                    lastError = error.message
                }
            }
            try await access.effects.time.sleep(for: .seconds(3))
        }
    }

    private func follow(_ next: HubAssignment) async throws {
        try await AssignedHubStore(host: configuration, files: access.effects.files).save(next)
        logger.notice("following the cluster to another hub", metadata: ["url": "\(next.url)"])
        do {
            try await tellSite(next)
        } catch {
            logger.info("cannot tell the site about its new hub", metadata: ["error": "\(error)"])
        }
    }

    /// The link would do this too, but only once the leader has followed, and that may not reach the former hub.
    private func tellSite(_ next: HubAssignment) async throws {
        guard let site = try await access.administrator() else { return }
        for var cluster in try await site.list(EdgeCluster.self, namespace: registration.namespace)
        where (cluster.assignedHub?.epoch ?? 0) < next.epoch {
            cluster.assignedHub = next
            _ = try await site.updateStatus(cluster, by: "site-link")
        }
    }
}
