import CorbelAPI

/// The state of a host in a few words. A host that has not been heard from is neither healthy nor broken.
struct HostStanding: Sendable, Hashable {
    var tone: Tone
    var word: String
    /// Since when the host has been unreachable; `nil` if it is not.
    var silentSince: Timestamp?

    /// - Parameter isReady: Whether the host is ready as far as its cluster knows.
    init(_ host: EdgeHost, isReady: Bool = true) {
        switch (host.state, host.condition("Reachable")?.status) {
        case (.revoked, _): (tone, word) = (.silent, "Revoked")
        case (.unapproved, _): (tone, word) = (.asks, "Waiting for approval")
        case (.maintenance, _): (tone, word) = (.warns, "In maintenance")
        case (_, .isFalse):
            (tone, word) = (.silent, "Unreachable")
            silentSince = host.condition("Reachable")?.lastTransitionTime
        case (_, .unknown), (_, nil): (tone, word) = (.silent, "Not heard from yet")
        case (.ready, .isTrue): (tone, word) = (.good, "Free")
        case (.inUse, .isTrue) where !isReady: (tone, word) = (.warns, "Not ready")
        case (.inUse, .isTrue): (tone, word) = (.good, "In use")
        }
    }
}
