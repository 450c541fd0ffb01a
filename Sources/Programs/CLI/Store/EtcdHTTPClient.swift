import CorbelAPI
import Effects
import Networking
import Logging
import Synchronization

/// Sends requests to etcd with the certificate that is currently in its file, where it is renewed before it expires.
/// Requests and watches that have begun keep their connection.
final class EtcdHTTPClient: HTTPClient {
    private static let lookInterval = Duration.seconds(60)

    private let read: @Sendable () async throws -> ClientIdentity
    private let current: Mutex<(identity: ClientIdentity, httpClient: TLSHTTPClient)>

    /// - Parameter read: A closure that reads the certificate, its key and the trusted authorities from their files.
    /// - Throws: The errors of `read`; `invalid` if the certificate and its key do not belong together.
    init(reading read: @escaping @Sendable () async throws -> ClientIdentity) async throws {
        let identity = try await read()
        self.read = read
        current = Mutex((identity, try Self.httpClient(for: identity)))
    }

    /// Returns a client that suits etcd: a single HTTP/2 connection stalls under its watches, and a member that refuses
    /// connections is not retried, since there are others.
    private static func httpClient(for identity: ClientIdentity) throws -> TLSHTTPClient {
        do {
            try identity.checkCertificate()
            return try TLSHTTPClient(identity, usesHTTP2: false, isPatient: false)
        } catch let error as StatusError {
            throw StatusError(.invalid, "--store-ca, --store-cert and --store-key: \(error.message)")
        }
    }

    /// Reads the files once a minute, and uses them if they have changed, until it is cancelled. While they cannot be
    /// used, such as between the replacement of the certificate and that of its key, the previous content stays in use.
    func followFiles(time: any TimeSource, logger: Logger) async throws {
        while true {
            try await time.sleep(for: Self.lookInterval)
            do {
                let found = try await read()
                guard found != current.withLock({ $0.identity }) else { continue }
                let httpClient = try Self.httpClient(for: found)
                current.withLock { $0 = (found, httpClient) }
                logger.notice("the hub now uses the renewed certificate for etcd")
            } catch is CancellationError {
                throw CancellationError()
            } catch {
                logger.warning("the hub keeps its previous certificate for etcd: \(error)")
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
