import AgentRuntime
import CorbelAPI
import Effects

/// Follows the hub to new keys: when the hub says that it has announced some, and when its certificate is not trusted.
struct HubKeysController: Component {
    let name = "hub keys"
    let interval: Duration? = .seconds(600)

    let hub: HubLink
    /// The number of announcements that the host has read.
    var followed = 0

    var inputs: [Input] {
        [Input(hub.session) { $0.keyAnnouncements }, Input(hub.session) { $0.failure?.connectionFailure }]
    }

    mutating func reconcile() async throws {
        let session = hub.session.value
        guard session.keyAnnouncements != followed || session.failure?.connectionFailure == .untrustedServer else {
            return
        }
        try await hub.followKeyAnnouncements()
        followed = session.keyAnnouncements
    }
}
