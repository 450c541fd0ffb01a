import CorbelAPI
import Synchronization

/// The number of bytes that the requests of all connections of a front may take up, from arrival to response.
///
/// Requests are read before their client is known, and a connection costs its client nothing. Clients without a
/// certificate therefore get at most half of the budget: whatever strangers send, hosts and administrators get
/// through. A single client gets a sixteenth, however many connections and certificates it has, because a host may
/// be stolen and its revocation is only checked once the request has arrived.
///
/// A second budget limits the responses that clients have yet to read in the same way. Its own limit keeps slow readers
/// from displacing requests.
final class RequestBudget: Sendable {
    /// The unit by which requests are counted: the user that a certificate names, or an address for requests without a
    /// certificate.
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

        /// Returns the part of an address that identifies a client. For IPv6 that is the first half, since whoever
        /// has one address has all that share it.
        private static func network(of source: String) -> String {
            guard let bytes = IPAddress(source)?.bytes else { return source }
            let isVersion4 = bytes.count == 4 || bytes.starts(with: [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xFF, 0xFF])
            let half = IPAddress(bytes: bytes.prefix(8) + [UInt8](repeating: 0, count: 8))
            return isVersion4 ? source : half.map { "\($0)/64" } ?? source
        }
    }

    /// The bytes that one request takes up. They are released with the last reference to the share, however the
    /// request ended.
    final class Share: Sendable {
        private let budget: RequestBudget
        private let client: Client
        private let bytes = Atomic(0)

        fileprivate init(of budget: RequestBudget, for client: Client) {
            self.budget = budget
            self.client = client
        }

        deinit { budget.giveBack(bytes.load(ordering: .relaxed), of: client) }

        /// Takes `count` more bytes, or none if there is no room for them.
        ///
        /// - Returns: Whether there was room.
        func take(_ count: Int) -> Bool { take(count, ifRoomFor: count) }

        /// Takes the bytes of a response. It may be of any length, so it only has to begin below the limits.
        ///
        /// - Returns: Whether there was room.
        func takeResponse(_ length: Int) -> Bool { take(length, ifRoomFor: 1) }

        private func take(_ count: Int, ifRoomFor needed: Int) -> Bool {
            let isSmall = bytes.load(ordering: .relaxed) + count <= RequestBudget.smallRequest
            guard budget.take(count, ifRoomFor: needed, for: client, isSmall: isSmall) else { return false }
            bytes.add(count, ordering: .relaxed)
            return true
        }
    }

    private struct Taken {
        var all = 0
        var byClient: [Client: Int] = [:]
    }

    /// The size up to which a request counts as small. Most requests are far smaller.
    private static let smallRequest = 64 << 10

    private let limit: Int
    /// The number of bytes that one client may take up. An address may belong to many clients behind a load balancer or
    /// a NAT, so small requests may take up the same number again: a few large requests do not lock out small ones.
    private let part: Int
    private let bytes = Mutex(Taken())

    /// - Parameter longestBody: The maximum length of a request body. A client's part always has room for one.
    init(bytes limit: Int, longestBody: Int) {
        self.limit = limit
        part = max(limit / 16, 2 * longestBody)
    }

    /// The number of bytes that are taken.
    var taken: Int { bytes.withLock { $0.all } }

    func share(for client: Client) -> Share { Share(of: self, for: client) }

    private func take(_ count: Int, ifRoomFor needed: Int, for client: Client, isSmall: Bool) -> Bool {
        bytes.withLock { bytes in
            let own = bytes.byClient[client, default: 0]
            guard bytes.all + needed <= (client.hasCertificate ? limit : limit / 2),
                own + needed <= (isSmall ? 2 * part : part)
            else { return false }
            bytes.all += count
            bytes.byClient[client] = own + count
            return true
        }
    }

    private func giveBack(_ count: Int, of client: Client) {
        if count == 0 { return }
        bytes.withLock { bytes in
            bytes.all -= count
            let own = bytes.byClient[client, default: 0] - count
            bytes.byClient[client] = own > 0 ? own : nil
        }
    }
}

extension StatusError {
    /// The client may retry: nothing has been done.
    static let noRoomForBody = StatusError(
        .tooManyRequests, "other requests are using all the memory for request bodies", retryAfter: .seconds(1))

    /// The error in place of a response for which there is no room.
    ///
    /// - Parameter isRead: Whether the client may retry, because the request has changed nothing.
    static func noRoomForResponse(isRead: Bool) -> StatusError {
        let reason = "responses that have not been read yet are using all the memory for responses"
        return isRead
            ? StatusError(.tooManyRequests, reason, retryAfter: .seconds(1))
            : StatusError(.internalError, "the request was handled, but its response is lost: \(reason)")
    }
}
