import APIServer
import CorbelAPI
import Synchronization

/// Allows everything, and records how many EdgeHosts are read or written at the same time.
final class ConcurrentRequests: Authorizer {
    private struct Count {
        var current = 0
        var highest = 0
    }

    private let verb: String
    private let expected: Int
    private let count = Mutex(Count())

    /// - Parameters:
    ///   - verb: The verb of the requests that count.
    ///   - expected: The number of concurrent requests that each request briefly waits for.
    init(_ verb: String, waitingFor expected: Int) {
        self.verb = verb
        self.expected = expected
    }

    var highest: Int { count.withLock { $0.highest } }

    func allows(_ attributes: RequestAttributes) async -> Bool {
        guard attributes.verb == verb, attributes.resource == EdgeHost.definition.groupResource else { return true }
        count.withLock { count in
            count.current += 1
            count.highest = max(count.highest, count.current)
        }
        for _ in 0..<10_000 where highest < expected { await Task.yield() }
        count.withLock { $0.current -= 1 }
        return true
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
}
