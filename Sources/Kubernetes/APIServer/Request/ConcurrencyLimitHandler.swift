public import CorbelAPI
import Effects

/// Limits how many requests are handled at a time, in total and for each user; the others wait.
///
/// Thousands arrive at once when a network recovers or a hub restarts. Handling a request needs more memory than an
/// open watch, and more concurrency would not increase throughput. Streams that have started do not count.
public struct ConcurrencyLimitHandler: RequestHandler {
    private let next: any RequestHandler
    private let semaphore: FairSemaphore

    /// - Parameters:
    ///   - userWidth: How many requests of one user are handled at a time. The default equals the limit of one HTTP/2
    ///     connection, so it only affects users with several connections.
    public init(_ next: any RequestHandler, width: Int = 200, userWidth: Int = 50) {
        self.next = next
        semaphore = FairSemaphore(width: width, clientWidth: userWidth, capacity: .max)
    }

    /// The number of waiting requests.
    var waitingCount: Int { semaphore.waitingCount }

    public func handle(_ request: APIRequest) async -> APIResponse {
        // The capacity is unlimited, because the limits on connections and their streams bound the queue.
        _ = await semaphore.enter(request.user.name)
        defer { semaphore.leave(request.user.name) }
        return await next.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}
