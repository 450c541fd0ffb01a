public import APIServer
public import CorbelAPI
public import Effects
import HubSync

/// Handles only a few requests of hosts at a time, so that a fleet waits here, and not ahead of users at the store.
///
/// Requests that wait for a person or a transfer would hold their permits for too long. They pass, and their handlers
/// limit them.
public struct HostLimitHandler: RequestHandler {
    /// Well below the timeout of hosts. With a longer queue, a slow store would serve only requests that their hosts
    /// have already given up and sent again, and the hub would never recover.
    private static let queueTimeout = Duration.seconds(10)
    private static let overload = StatusError(
        .tooManyRequests, "too many requests are waiting; try again later", retryAfter: .seconds(5))

    private let next: any RequestHandler
    private let time: any TimeSource
    private let reads: FairSemaphore
    /// Separate, so that a slow disk does not stop reads, and wider, because concurrent writes share one commit.
    private let writes: FairSemaphore

    /// - Parameters:
    ///   - width: How many reads are handled at a time. Twice as many writes are.
    ///   - capacity: How many reads, and how many writes, may wait or be handled.
    public init(_ next: any RequestHandler, time: any TimeSource, width: Int = 16, capacity: Int = 10_000) {
        self.next = next
        self.time = time
        reads = FairSemaphore(width: width, clientWidth: 4, capacity: capacity)
        writes = FairSemaphore(width: 2 * width, clientWidth: 4, capacity: capacity)
    }

    var waitingCount: Int { reads.waitingCount + writes.waitingCount }

    public func handle(_ request: APIRequest) async -> APIResponse {
        guard HostIdentity(request.user) != nil, Self.isBrief(request.path) else { return await next.handle(request) }
        // A new session may record that its host is reachable again.
        let isRead = request.method == "GET" && request.path != HubMessage.sessionPath
        let permits = isRead ? reads : writes
        let deadline = time.uptime + Self.queueTimeout
        guard await permits.enter(request.user.name) else { return .failure(Self.overload) }
        defer { permits.leave(request.user.name) }
        guard time.uptime < deadline else { return .failure(Self.overload) }
        return await next.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }

    /// Returns whether the start of a response waits for nothing but the store.
    private static func isBrief(_ path: String) -> Bool {
        // A sign-in waits for a password's hash or an identity provider, so a few hosts could hold all permits.
        if path.hasPrefix("/apis/accounts.corbel.dev/") { return false }
        let registration = RegistrationHandler.pathPrefix
        return path.hasPrefix("/api") || (path.hasPrefix(registration) && path != registration + "hosts")
    }
}
