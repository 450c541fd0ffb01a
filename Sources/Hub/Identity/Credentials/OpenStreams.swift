import APIServer
import Accounts
import CorbelAPI
import Synchronization

/// The watches and other streams that were opened with an API key or a session. A request is authenticated only once,
/// so a stream would otherwise outlive its credential by up to an hour.
final class OpenStreams: Sendable {
    /// One open stream.
    fileprivate final class Stream: Sendable {
        let user: UserInfo
        /// What ends the stream while it is idle; `nil` once it has been ended.
        let endings = Mutex<[@Sendable () -> Void]?>([])

        init(of user: UserInfo) { self.user = user }
    }

    fileprivate let streams = Mutex<[ObjectIdentifier: Stream]>([:])

    /// Ends the streams of the users for whom `isCurrent` returns `false`.
    func end(unless isCurrent: (UserInfo) async throws -> Bool) async throws {
        let byUser = Dictionary(grouping: streams.withLock { Array($0.values) }, by: \.user)
        for (user, streams) in byUser where try await !isCurrent(user) {
            for stream in streams {
                for end in stream.endings.withLock({ $0.take() }) ?? [] { end() }
            }
        }
    }

    /// Keeps track of the streams with which the next handler responds.
    struct Handler: RequestHandler {
        let next: any RequestHandler
        let open: OpenStreams

        func handle(_ request: APIRequest) async -> APIResponse {
            let user = request.user
            let response = await next.handle(request)
            guard case .stream(let contentType, let produce) = response, CredentialID(extra: user.extra) != nil else {
                return response
            }
            return .stream(contentType: contentType) { writer in
                let stream = Stream(of: user)
                open.streams.withLock { $0[ObjectIdentifier(stream)] = stream }
                defer { open.streams.withLock { $0[ObjectIdentifier(stream)] = nil } }
                try await produce(Writer(next: writer, stream: stream))
            }
        }

        func refuse(_ request: APIRequest, because error: StatusError) async -> APIResponse {
            await next.refuse(request, because: error)
        }
    }

    /// Makes the end of a credential look like a client that has disconnected.
    private struct Writer: LineWriter {
        let next: any LineWriter
        let stream: Stream

        func write(_ lines: [[UInt8]]) async throws {
            guard stream.endings.withLock({ $0 != nil }) else {
                throw StatusError(.unauthorized, "the API key or session has ended")
            }
            try await next.write(lines)
        }

        func whenDisconnected(_ body: @escaping @Sendable () -> Void) {
            next.whenDisconnected(body)
            let isOpen = stream.endings.withLock { endings in
                endings?.append(body)
                return endings != nil
            }
            if !isOpen { body() }
        }
    }
}
