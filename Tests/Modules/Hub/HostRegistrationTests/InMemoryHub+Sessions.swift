import APIServer
import CorbelAPI
import HostRegistration
import HubSync

extension InMemoryHub {
    /// A session whose messages wait at the hub until the test reads them.
    struct UnreadSession {
        fileprivate let produce: @Sendable (any LineWriter) async throws -> Void

        /// Reads until the hub ends the session, or disconnects after `limit` messages.
        func messages(_ limit: Int = .max) async throws -> [HubMessage] {
            let reader = MessageReader(limit: limit)
            do {
                try await produce(reader)
            } catch is MessageReader.Disconnection {
                // The limit is reached.
            }
            return reader.messages
        }
    }

    /// - Throws: The error with which the hub refuses the session.
    func openSession(as user: UserInfo, cached: [String] = []) async throws -> UnreadSession {
        let query = cached.map { (name: CachedVersion.parameter, value: $0) }
        let request = APIRequest(method: "GET", path: HubMessage.sessionPath, query: query, user: user)
        switch await handler.handle(request) {
        case .stream(_, let produce): return UnreadSession(produce: produce)
        case .document(let document): throw StatusError(json: try JSONValue(parsing: document.body))
        default: throw StatusError(.internalError, "the response is not a session")
        }
    }
}

private final class MessageReader: LineWriter {
    struct Disconnection: Error {}

    private let limit: Int
    private(set) var messages: [HubMessage] = []

    init(limit: Int) { self.limit = limit }

    func write(_ lines: [[UInt8]]) async throws {
        messages += try lines.compactMap { HubMessage(json: try JSONValue(parsing: $0)) }
        if messages.count >= limit { throw Disconnection() }
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}
