public import Components
import CorbelAPI
import Effects

/// Follows the hub to new keys: when the hub says that it has announced some, and when its certificate is not trusted.
public struct HubKeysController: Component {
    public let name = "hub keys"
    public let interval: Duration? = .seconds(600)

    let hub: HubLink
    /// The digest of the announcements that the host has read.
    var followed: String?

    public init(hub: HubLink) {
        self.hub = hub
    }

    public var inputs: [Input] {
        [Input(hub.session) { $0.keyAnnouncements }, Input(hub.session) { $0.failure?.connectionFailure }]
    }

    public mutating func reconcile() async throws {
        let session = hub.session.value
        let hasNews = session.keyAnnouncements != nil && session.keyAnnouncements != followed
        guard hasNews || session.failure?.connectionFailure == .untrustedServer else {
            return
        }
        followed = try await hub.followKeyAnnouncements()
        // Another hub of the store, or somebody else, may have responded.
        if hasNews, session.failure == nil, followed != session.keyAnnouncements {
            throw StatusError(.conflict, "the hub's announcements of new keys are not those that its session names")
        }
    }
}
