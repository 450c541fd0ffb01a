public import CorbelAPI
import Effects
import Synchronization

/// Limits how many requests are handled at a time, in total and for each user; the others wait.
///
/// Thousands arrive at once when a network recovers or a hub restarts. Handling a request needs more memory than an
/// open watch, and more concurrency would not increase throughput. Streams that have started do not count.
public struct ConcurrencyLimitHandler: RequestHandler {
    private let next: any RequestHandler
    private let semaphore: AsyncSemaphore
    private let users: UserSemaphores

    /// - Parameter userWidth: How many requests of one user are handled at a time. The default equals the limit of one
    ///   HTTP/2 connection, so it only affects users with several connections.
    public init(_ next: any RequestHandler, width: Int = 200, userWidth: Int = 50) {
        self.next = next
        semaphore = AsyncSemaphore(width: width)
        users = UserSemaphores(width: userWidth)
    }

    /// The number of waiting requests.
    var waitingCount: Int { semaphore.waitingCount + users.waitingCount }

    public func handle(_ request: APIRequest) async -> APIResponse {
        // Acquire the user's semaphore first, so that a request that waits for it holds no global permit.
        await users.enter(request.user.name)
        defer { users.leave(request.user.name) }
        await semaphore.enter()
        defer { semaphore.leave() }
        return await next.handle(request)
    }

    public func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
        await next.refuse(request, because: error)
    }
}

/// A semaphore for each user who has requests open.
private final class UserSemaphores: Sendable {
    private struct Entry {
        let semaphore: AsyncSemaphore
        /// The number of requests that wait or are being handled.
        var requests = 0
    }

    private let width: Int
    private let entries = Mutex<[String: Entry]>([:])

    init(width: Int) { self.width = width }

    var waitingCount: Int { entries.withLock { $0.values.reduce(0) { $0 + $1.semaphore.waitingCount } } }

    func enter(_ user: String) async {
        let semaphore = entries.withLock { entries in
            var entry = entries[user] ?? Entry(semaphore: AsyncSemaphore(width: width))
            entry.requests += 1
            entries[user] = entry
            return entry.semaphore
        }
        await semaphore.enter()
    }

    func leave(_ user: String) {
        let semaphore = entries.withLock { entries -> AsyncSemaphore? in
            guard var entry = entries[user] else { return nil }
            entry.requests -= 1
            entries[user] = entry.requests > 0 ? entry : nil
            return entry.semaphore
        }
        semaphore?.leave()
    }
}
