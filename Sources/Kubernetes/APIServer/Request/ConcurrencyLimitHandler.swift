public import CorbelAPI
import Effects
import Synchronization

/// Limits how many requests are answered at a time, in total and for each user; the others wait.
///
/// Thousands arrive at once when a network recovers or a hub restarts. Answering a request takes more memory
/// than keeping a watch open, and answering more of them at a time would not finish any sooner. Streams that have
/// begun do not count.
public struct ConcurrencyLimitHandler: RequestHandler {
    private let next: any RequestHandler
    private let semaphore: AsyncSemaphore
    private let users: UserSemaphores

    /// - Parameter userWidth: How many requests of one user are answered at a time. No HTTP/2 connection gets more than
    ///   the default anyway, so that it only affects users with several connections.
    public init(_ next: any RequestHandler, width: Int = 200, userWidth: Int = 50) {
        self.next = next
        semaphore = AsyncSemaphore(width: width)
        users = UserSemaphores(width: userWidth)
    }

    /// The number of waiting requests.
    var waitingCount: Int { semaphore.waitingCount + users.waitingCount }

    public func handle(_ request: APIRequest) async -> APIResponse {
        // First the user's own, so that no place is taken by a request that still has to wait.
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
        /// The number of requests that wait or are being answered.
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
