public import AgentRuntime
import CorbelAPI
import Effects

/// Follows the hub to new keys: when the hub says that it has announced some, and when its certificate is not trusted.
public struct HubKeysController: Component {
    public let name = "hub keys"
    public let interval: Duration? = .seconds(600)

    let hub: HubLink
    /// The number of announcements that the host has read.
    var followed = 0

    public init(hub: HubLink) {
        self.hub = hub
    }

    public var inputs: [Input] {
        [Input(hub.session) { $0.keyAnnouncements }, Input(hub.session) { $0.failure?.connectionFailure }]
    }

    public mutating func reconcile() async throws {
        let session = hub.session.value
        guard session.keyAnnouncements != followed || session.failure?.connectionFailure == .untrustedServer else {
            return
        }
        try await hub.followKeyAnnouncements()
        followed = session.keyAnnouncements
    }
}
