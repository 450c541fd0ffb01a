import APICore
import AsyncHTTPClient
public import Effects
import Glibc
import NIOCore
import NIOFoundationEssentialsCompat
import NIOHTTP1
import NIOHTTPCompression
import NIOSSL

/// Sends requests over TLS, with a client certificate if one is configured. No other code in the project uses
/// AsyncHTTPClient.
public struct TLSHTTPClient: Effects.HTTPClient {
    /// The number of connections to a server that does not speak HTTP/2. Each carries one request at a time, or one
    /// stream for as long as it is read.
    private static let connectionsPerServer = 64

    private let connections: Connections
    /// The connections for bulk bodies, always over HTTP/1.1. Over HTTP/2, the unread part of a body takes up many
    /// times its size in memory: NIOHTTP2 copies everything that it has gathered while a part of it is still in use.
    private let bulkConnections: Connections

    /// - Parameter usesHTTP2: Whether to speak HTTP/2 if the server offers it. One connection then carries all
    ///   requests, so a server that is slow with one of them, as etcd's gateway is with a watch, delays the others.
    ///   Pass `false` for a server that is not trusted: SwiftNIO traps on some malformed statuses of HTTP/2.
    /// - Parameter decompressionLimit: If set, responses may be compressed, and inflate to this many bytes.
    /// - Parameter retriesConnections: Whether to retry a server that refuses connections until `connectTimeout` has
    ///   passed. Callers that can fail over to another server should pass `false`.
    /// - Throws: `invalid` if a certificate or a key cannot be read.
    public init(
        _ identity: ClientIdentity, connectTimeout: Duration = .seconds(5), usesHTTP2: Bool = true,
        retriesConnections: Bool = true, decompressionLimit: Int? = nil
    ) throws {
        var configuration = AsyncHTTPClient.HTTPClient.Configuration()
        configuration.tlsConfiguration = try Self.tls(identity)
        configuration.proxy = identity.proxy.map { proxy in
            let credentials = identity.proxyCredentials.map { Base64.encode(Array($0.utf8)) }
            return .server(
                host: proxy.host, port: proxy.port, authorization: credentials.map { .basic(credentials: $0) })
        }
        configuration.dnsOverride = Dictionary(identity.hosts.map { ($0.lowercased(), $1) }) { $1 }
        configuration.timeout.connect = TimeAmount(connectTimeout)
        configuration.httpVersion = usesHTTP2 ? .automatic : .http1Only
        if let decompressionLimit { configuration.decompression = .enabled(limit: .size(decompressionLimit)) }
        configuration.redirectConfiguration = .disallow
        configuration.connectionPool.retryConnectionEstablishment = retriesConnections
        configuration.connectionPool.concurrentHTTP1ConnectionsPerHostSoftLimit = Self.connectionsPerServer
        configuration.http1_1ConnectionDebugInitializer = TCPKeepAlive.enable(on:)
        configuration.http2ConnectionDebugInitializer = TCPKeepAlive.enable(on:)
        connections = Connections(
            AsyncHTTPClient.HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration))
        configuration.httpVersion = .http1Only
        bulkConnections = Connections(
            AsyncHTTPClient.HTTPClient(eventLoopGroupProvider: .singleton, configuration: configuration))
    }

    /// Closes all connections now, rather than when the last copy of the client is gone.
    public func shutdown() async {
        try? await connections.client.shutdown()
        try? await bulkConnections.client.shutdown()
    }

    /// Calls `body` with this client, and then closes all connections, even if `body` throws.
    public func use<Value>(_ body: (TLSHTTPClient) async throws -> Value) async throws -> Value {
        do {
            let value = try await body(self)
            await shutdown()
            return value
        } catch {
            await shutdown()
            throw error
        }
    }

    static func tls(_ identity: ClientIdentity) throws -> TLSConfiguration {
        do {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.minimumTLSVersion = .tlsv12
            tls.restrictInFIPSMode()
            if !identity.verifiesServer { tls.certificateVerification = .none }
            if !identity.caBundle.isEmpty {
                tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMBytes(identity.caBundle))
            }
            if !identity.certificate.isEmpty {
                tls.certificateChain = try NIOSSLCertificate.fromPEMBytes(identity.certificate).map { .certificate($0) }
                tls.privateKey = .privateKey(try NIOSSLPrivateKey(bytes: identity.privateKey, format: .pem))
            }
            return tls
        } catch {
            throw StatusError(.invalid, "a certificate or a private key is not valid PEM: \(error)")
        }
    }

    /// The bytes per second below which a response fails once its timeout has passed. A server could otherwise hold a
    /// request forever with one byte at a time.
    private static let lowestRate = 128

    public func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        try await read(execute(request, idleTimeout: request.timeout), to: request, limit: limit)
    }

    /// Sends a request whose body is produced while it is sent. The request's timeout covers all of that.
    ///
    /// - Parameter body: Returns the next chunk, or `nil` at the end. If it throws, the connection is closed, so that
    ///   the server does not take the part for the whole.
    public func send(
        _ request: HTTPRequest, streaming body: @escaping @Sendable () async throws -> [UInt8]?, limit: Int
    ) async throws -> HTTPResponse {
        let stream = HTTPClientRequest.Body.stream(RequestChunks(produce: body), length: .unknown)
        return try await read(execute(request, body: stream, idleTimeout: request.timeout), to: request, limit: limit)
    }

    private func read(_ response: HTTPStream, to request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let start = ContinuousClock.now
        var body: [UInt8] = []
        for try await chunk in response.body {
            guard start.duration(to: .now) <= request.timeout + .seconds((body.count + chunk.count) / Self.lowestRate)
            else { throw Self.failure(.timeout, "\(request.url) responds too slowly", .timedOut) }
            guard chunk.count <= limit - body.count else {
                throw StatusError(.requestEntityTooLarge, "the response from \(request.url) is too long")
            }
            body += chunk
        }
        // If its reader is cancelled, a stream ends early and without an error.
        try Task.checkCancellation()
        return HTTPResponse(status: response.status, headers: response.headers, body: body)
    }

    public func open(_ request: HTTPRequest) async throws -> HTTPStream {
        try await execute(request, idleTimeout: request.idleTimeout)
    }

    private func execute(
        _ request: HTTPRequest, body: HTTPClientRequest.Body? = nil, idleTimeout: Duration?
    ) async throws -> HTTPStream {
        let connections = request.isBulk ? bulkConnections : connections
        return try await mappingErrors(of: request) {
            var outgoing = try clientRequest(for: request)
            outgoing.body = body ?? outgoing.body
            let response = try await connections.client.execute(outgoing, timeout: TimeAmount(request.timeout))
            let chunks = ChunkReader(
                body: response.body, url: request.url, idleTimeout: idleTimeout.map { TimeAmount($0) },
                over: connections)
            return HTTPStream(
                status: Int(response.status.code), headers: headers(of: response),
                body: AsyncThrowingStream(unfolding: { try await chunks.next() }))
        }
    }

    private func clientRequest(for request: HTTPRequest) throws -> HTTPClientRequest {
        var clientRequest = HTTPClientRequest(url: try request.serverURL.text)
        clientRequest.method = HTTPMethod(rawValue: request.method)
        for header in request.headers { clientRequest.headers.add(name: header.name, value: header.value) }
        if !request.body.isEmpty { clientRequest.body = .bytes(ByteBuffer(bytes: request.body)) }
        return clientRequest
    }

    private func headers(of response: HTTPClientResponse) -> [HTTPRequest.Header] {
        response.headers.map { HTTPRequest.Header($0.name, $0.value.streamSafe) }
    }

    private func mappingErrors<Value>(
        of request: HTTPRequest, _ body: () async throws -> Value
    ) async throws -> Value {
        do {
            return try await body()
        } catch {
            throw Self.mapped(error, url: request.url)
        }
    }

    static func mapped(_ error: any Error, url: String) -> any Error {
        switch error {
        case is StatusError: return error
        case is CancellationError where Task.isCancelled: return error
        case let error as HTTPClientError where error == .cancelled && Task.isCancelled: return CancellationError()
        case let error as HTTPClientError where error == .deadlineExceeded || error == .readTimeout:
            return failure(.timeout, "\(url) did not respond in time", .timedOut)
        default:
            let cause = StatusError.ConnectionFailure(diagnosing: error)
            return failure(.serviceUnavailable, "\(url) cannot be reached: \(cause.reason)", cause)
        }
    }

    private static func failure(
        _ reason: StatusError.Reason, _ message: String, _ cause: StatusError.ConnectionFailure
    ) -> StatusError {
        var error = StatusError(reason, message)
        error.connectionFailure = cause
        return error
    }
}

extension ClientIdentity {
    /// Checks that the client certificate and its key belong together. While a certificate is being replaced on disk,
    /// they may not, and every new connection would fail.
    ///
    /// - Throws: `invalid` if they do not, or if one of them cannot be read.
    public func checkCertificate() throws {
        guard !certificate.isEmpty else { return }
        let tls = try TLSHTTPClient.tls(self)
        do {
            _ = try NIOSSLContext(configuration: tls)
        } catch {
            throw StatusError(.invalid, "the certificate and the private key do not belong together: \(error)")
        }
    }
}

/// Unlike an `AsyncThrowingStream`, this does not end as if it were complete when its reader is cancelled.
private struct RequestChunks: AsyncSequence, AsyncIteratorProtocol, Sendable {
    let produce: @Sendable () async throws -> [UInt8]?

    func makeAsyncIterator() -> Self { self }

    func next() async throws -> ByteBuffer? {
        let chunk = try await produce()
        try Task.checkCancellation()
        return chunk.map { ByteBuffer(bytes: $0) }
    }
}

/// The connections of a client, closed when its last copy is gone.
private final class Connections: Sendable {
    let client: AsyncHTTPClient.HTTPClient

    init(_ client: AsyncHTTPClient.HTTPClient) { self.client = client }

    deinit {
        // The client stays alive until its connections are closed. If that fails, there is nothing left to do.
        client.shutdown { _ in }
    }
}

/// Detects servers that lost their power or their link, and therefore never close their connections. The kernel
/// probes an idle connection periodically, and gives up if sent bytes are not acknowledged; see tcp(7).
private enum TCPKeepAlive {
    private static let options = [
        (TCP_KEEPIDLE, 15), (TCP_KEEPINTVL, 5), (TCP_KEEPCNT, 3),
        // In milliseconds.
        (TCP_USER_TIMEOUT, 30_000),
    ]

    @Sendable
    static func enable(on channel: any Channel) -> EventLoopFuture<Void> {
        let keepAlive = channel.setOption(.socketOption(.so_keepalive), value: 1)
        let others = options.map { name, value in
            channel.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: value)
        }
        return .andAllSucceed([keepAlive] + others, on: channel.eventLoop)
    }
}

/// Reads the body of a response chunk by chunk. An actor, because the iterator's state outlives a call.
private actor ChunkReader {
    private var iterator: HTTPClientResponse.Body.AsyncIterator?
    private let url: String
    /// How long a chunk may take; `nil` for no limit.
    private let idleTimeout: TimeAmount?
    /// Keeps the connections open until the body is read, even if the client is gone.
    private let connections: Connections
    private let timers: any EventLoop

    init(body: HTTPClientResponse.Body, url: String, idleTimeout: TimeAmount?, over connections: Connections) {
        iterator = body.makeAsyncIterator()
        self.url = url
        self.idleTimeout = idleTimeout
        self.connections = connections
        timers = connections.client.eventLoopGroup.any()
    }

    func next() async throws -> [UInt8]? {
        guard let idleTimeout else { return try await read() }
        let limit = timers.scheduleTask(in: idleTimeout) {}
        return try await withThrowingTaskGroup(of: [UInt8]?.self) { [url] group in
            defer {
                limit.cancel()
                group.cancelAll()
            }
            group.addTask { try await self.read() }
            group.addTask {
                try await limit.futureResult.get()
                throw StatusError(.timeout, "\(url) stopped responding in the middle of a response")
            }
            return try await group.next() ?? nil
        }
    }

    private func read() async throws -> [UInt8]? {
        guard var iterator else { return nil }
        self.iterator = nil
        do {
            let chunk = try await iterator.next(isolation: self)
            self.iterator = iterator
            return chunk.map { Array($0.readableBytesView) }
        } catch {
            throw TLSHTTPClient.mapped(error, url: url)
        }
    }
}
