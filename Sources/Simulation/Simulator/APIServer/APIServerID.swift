/// Identifies the API server of the hub or of a site.
enum APIServerID: Sendable, Hashable {
    case hub
    case site(Int)
}
