import CorbelAPI
import Effects
import Logging
import Networking
import Synchronization

/// An HTTP client for etcd that picks up a renewed client certificate without a restart. Requests and watches in flight
/// keep their connection.
final class EtcdHTTPClient: HTTPClient {
    private static let reloadInterval = Duration.seconds(60)

    private let read: @Sendable () async throws -> ClientIdentity
    private let current: Mutex<(identity: ClientIdentity, httpClient: TLSHTTPClient)>

    /// - Parameter read: A closure that reads the certificate, its key and the trusted CAs from their files.
    /// - Throws: The errors of `read`; `invalid` if the certificate and its key do not belong together.
    init(reading read: @escaping @Sendable () async throws -> ClientIdentity) async throws {
        let identity = try await read()
        self.read = read
        current = Mutex((identity, try Self.httpClient(for: identity)))
    }

    /// Uses HTTP/1.1, because a single HTTP/2 connection stalls under etcd's watches. A refused connection is not
    /// retried, because the store fails over to another member.
    private static func httpClient(for identity: ClientIdentity) throws -> TLSHTTPClient {
        do {
            try identity.checkCertificate()
            return try TLSHTTPClient(identity, usesHTTP2: false, retriesConnections: false)
        } catch let error as StatusError {
            throw StatusError(.invalid, "--store-ca, --store-cert and --store-key: \(error.message)")
        }
    }

    /// Reloads the files once a minute until it is cancelled. While they are invalid, such as between the replacement
    /// of the certificate and that of its key, the previous certificate stays in use.
    func reloadCertificate(time: any TimeSource, logger: Logger) async throws {
        while true {
            try await time.sleep(for: Self.reloadInterval)
            do {
                let found = try await read()
                guard found != current.withLock({ $0.identity }) else { continue }
                let httpClient = try Self.httpClient(for: found)
                current.withLock { $0 = (found, httpClient) }
                logger.notice("reloaded the client certificate for etcd")
            } catch is CancellationError {
                throw CancellationError()
            } catch {
                logger.warning("cannot reload the client certificate for etcd", metadata: ["error": "\(error)"])
            }
        }
    }

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await current.withLock { $0.httpClient }.send(request, limit: limit)
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try await current.withLock { $0.httpClient }.open(request)
    }

    func shutdown() async { await current.withLock { $0.httpClient }.shutdown() }
}
