import CorbelAPI
import Synchronization

/// Limits the memory that the requests of all connections use, from their arrival to their response.
///
/// Requests are read before they are authenticated, and anyone can open a connection. Clients without a certificate
/// therefore get at most half of the budget, so that they cannot lock out hosts and administrators. A single client
/// gets a sixteenth, however many connections and certificates it has, because a host may be stolen and its revocation
/// is only checked once the request has arrived.
///
/// A second budget limits unread responses in the same way. It is separate, so that slow readers do not block requests.
final class MemoryBudget: Sendable {
    /// The key under which memory is counted: the user in the client's certificate, or else the client's address.
    struct Client: Hashable {
        let hasCertificate: Bool
        /// The user or the address.
        let name: String

        /// - Parameters:
        ///   - user: The user that the client's certificate names; `nil` if it has none.
        ///   - source: The client's address.
        init(user: String?, source: String) {
            hasCertificate = user != nil
            name = user ?? Self.network(of: source)
        }

        /// Returns the part of an address that identifies a client. For IPv6 that is the /64 prefix, since one client
        /// usually controls all of it.
        private static func network(of source: String) -> String {
            guard let bytes = IPAddress(source)?.bytes else { return source }
            let isVersion4 = bytes.count == 4 || bytes.starts(with: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF])
            let prefix = IPAddress(bytes: bytes.prefix(8) + [UInt8](repeating: 0, count: 8))
            return isVersion4 ? source : prefix.map { "\($0)/64" } ?? source
        }
    }

    /// The bytes reserved for one request or response. They are released when the reservation is deallocated, however
    /// the request ended.
    final class Reservation: Sendable {
        private let budget: MemoryBudget
        private let client: Client
        private let bytes = Atomic(0)

        fileprivate init(of budget: MemoryBudget, for client: Client) {
            self.budget = budget
            self.client = client
        }

        deinit { budget.release(bytes.load(ordering: .relaxed), of: client) }

        /// Reserves `count` more bytes, or none if they would exceed a limit.
        ///
        /// - Returns: Whether the bytes were reserved.
        func reserve(_ count: Int) -> Bool { reserve(count, requiring: count) }

        /// Reserves the bytes of a response. A response may be of any length, so this fails only if a limit is already
        /// reached.
        ///
        /// - Returns: Whether the bytes were reserved.
        func reserveResponse(_ length: Int) -> Bool { reserve(length, requiring: 1) }

        private func reserve(_ count: Int, requiring needed: Int) -> Bool {
            let isSmall = bytes.load(ordering: .relaxed) + count <= MemoryBudget.smallRequest
            guard budget.reserve(count, requiring: needed, for: client, isSmall: isSmall) else { return false }
            bytes.add(count, ordering: .relaxed)
            return true
        }
    }

    private struct Usage {
        var all = 0
        var byClient: [Client: Int] = [:]
    }

    /// The size up to which a request counts as small. Most requests are far smaller.
    private static let smallRequest = 64 << 10

    private let limit: Int
    /// The number of bytes that one client may reserve. An address may belong to many clients behind a load balancer or
    /// a NAT, so small requests may use the same amount again: a few large requests do not lock out small ones.
    private let clientLimit: Int
    private let bytes = Mutex(Usage())

    /// - Parameter bodyLimit: The maximum length of a request body. `clientLimit` always allows one such body.
    init(bytes limit: Int, bodyLimit: Int) {
        self.limit = limit
        clientLimit = max(limit / 16, 2 * bodyLimit)
    }

    /// The total of all reservations.
    var reservedBytes: Int { bytes.withLock { $0.all } }

    func reservation(for client: Client) -> Reservation { Reservation(of: self, for: client) }

    private func reserve(_ count: Int, requiring needed: Int, for client: Client, isSmall: Bool) -> Bool {
        bytes.withLock { bytes in
            let reserved = bytes.byClient[client, default: 0]
            guard bytes.all + needed <= (client.hasCertificate ? limit : limit / 2),
                reserved + needed <= (isSmall ? 2 * clientLimit : clientLimit)
            else { return false }
            bytes.all += count
            bytes.byClient[client] = reserved + count
            return true
        }
    }

    private func release(_ count: Int, of client: Client) {
        if count == 0 { return }
        bytes.withLock { bytes in
            bytes.all -= count
            let reserved = bytes.byClient[client, default: 0] - count
            bytes.byClient[client] = reserved > 0 ? reserved : nil
        }
    }
}

extension StatusError {
    /// The client may retry: nothing has been done.
    static let requestBudgetExhausted = StatusError(
        .tooManyRequests, "the server is out of memory for request bodies", retryAfter: .seconds(1))

    /// The error in place of a response that exceeds the budget.
    ///
    /// - Parameter isRead: Whether the client may retry, because the request has changed nothing.
    static func responseBudgetExhausted(isRead: Bool) -> StatusError {
        let reason = "too many responses are waiting to be read"
        return isRead
            ? StatusError(.tooManyRequests, reason, retryAfter: .seconds(1))
            : StatusError(.internalError, "the request was handled, but its response is lost: \(reason)")
    }
}
