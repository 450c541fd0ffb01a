public import Components
public import CorbelAPI
import Effects
public import HostStateMachine
public import HubSync

/// What a host knows through its session with the hub. ``HubSession`` writes it.
public struct SessionState: Sendable {
    /// Why the host has no session; `nil` while it has one, and until its first attempt has failed.
    public var failure: StatusError?
    /// Whether the host reaches the hub by itself. A session through a neighbour does not count: a new OS image that
    /// needs one is broken.
    public var reachability = HealthSignal.unknown
    /// What the hub last asked of the host; `nil` until it has said.
    public var instructions: HostInstructions?
    /// The digest of the hub's announcements of new keys; `nil` if it has made none.
    var keyAnnouncements: String?
    /// The URL at which the hub wants to be reached; `nil` if it has named none in this session.
    public var announcedURL: String?
    /// The SHA-256 of each CA that the host trusts for the hub.
    public var hubCAs: [String] = []
    public var cache = HubCache()

    /// The version of the EdgeHost; `nil` without a session.
    public var hostVersion: String? { failure == nil ? instructions?.resourceVersion : nil }

    /// - Parameter host: The key of the host's EdgeHost.
    mutating func receive(_ message: HubMessage, host: ObjectKey) {
        switch message {
        case .hello(_, _, let outdated):
            cache.resume(outdated: outdated)
            announcedURL = nil
        case .resync: cache.invalidateAll(hasSession: true)
        case .host(let new):
            (failure, instructions) = (nil, new)
            cache.record(new.resourceVersion, of: host)
        case .changed(let key, let version): cache.record(version, of: key)
        case .keys(let digest): keyAnnouncements = digest
        case .url(let url): announcedURL = url
        case .connect, .serve, .dryRun: break
        }
    }

    /// - Parameter error: `nil` if the host has ended the session to open another at once.
    public mutating func end(with error: StatusError?) {
        failure = error ?? failure
        cache.invalidateAll(hasSession: false)
        // The requests may expire before the hub is reachable again.
        instructions?.requests = nil
    }
}

extension Observed<SessionState> {
    /// Changes when an object has changed at the hub, and when a session starts or ends.
    public var changesAtHub: Input { Input(self) { $0.hostVersion == nil ? nil : $0.cache.changes } }
}
