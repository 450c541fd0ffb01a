import Components
import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import HubConnection
import LocalHubs
import Logging

/// Follows the hub to the URL that it announces, once the host has reached the hub there.
struct HubURLController: Component {
    let name = "hub URL"
    let configuration: AgentConfiguration
    let hub: HubLink
    let files: any FileStore
    let logger: Logger
    /// Sent when the host has saved another URL. The agent then has to start again.
    let shutdown: Signal

    var inputs: [Input] { [Input(hub.session) { $0.announcedURL }] }
    let interval: Duration? = nil

    func reconcile() async throws {
        guard let url = hub.session.value.announcedURL, url != configuration.hubURL, !configuration.isLocallyManaged,
            !shutdown.isSent
        else { return }
        do {
            try await hub.confirmHub(at: url)
        } catch let error as StatusError {
            // Not as an outage, since the hub is reachable, and nothing else reports this URL.
            throw HostFailure(.network, "cannot reach the hub at its new URL \(url): \(error.message)")
        }
        try await AssignedHubStore(host: configuration, files: files).save(url: url, logger: logger)
        logger.notice("following the hub to its new URL", metadata: ["url": "\(url)"])
        shutdown.send()
    }
}
