import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import HubSync
import LocalHubs
import Logging
import PKI
import ResourceClient
import SiteServices

/// Follows the host's cluster to another hub. The host learns of that from its hub, or else from its site.
struct HubMoveController: Component {
    let name = "hub move"
    let configuration: AgentConfiguration
    let registration: HostRegistrationRecord
    let access: SiteAccess
    let logger: Logger

    /// Sent when the host has saved another hub. The agent then has to start again.
    let shutdown: Signal
    /// The ID of the last move for which the host has reached the other hub.
    var tested = ""

    var inputs: [Input] {
        [Input(access.hub.session) { $0.instructions?.move }, Input(access.assignedHub) { $0 }]
    }
    let interval: Duration? = nil

    mutating func reconcile() async throws {
        if shutdown.isSent { return }
        let move = access.hub.session.value.instructions?.move
        let known: [HubAssignment?] = [access.assignedHub.value, move?.phase == .left ? move?.hub : nil]
        for case let next? in known where next.supersedes(configuration.assignedHub, hostCA: registration.caBundle.text)
        {
            try await follow(next)
            return shutdown.send()
        }
        guard let move, move.phase == .leaving, move.id != tested else { return }
        do {
            try await access.hub.testRegistration(at: move.hub, as: registration)
        } catch let error as StatusError {
            // Not as an outage, since nothing else reports this hub.
            throw HostFailure(.network, "cannot register at the hub that the cluster moves to: \(error.message)")
        }
        tested = move.id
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
