public import APICore

/// A request to an HTTP server.
public struct HTTPRequest: Sendable, Hashable {
    /// A header. Names are case-insensitive.
    public struct Header: Sendable, Hashable {
        public var name: String
        public var value: String

        public init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    public var method: String
    /// The complete URL, `https://…`.
    public var url: String
    public var headers: [Header]
    public var body: [UInt8]
    /// How long the server may take to send the response header. For a body that is read as a whole, also how long it
    /// may make no progress.
    public var timeout: Duration
    /// How long a streamed body may make no progress; `nil` if the stream may be idle for hours, as in a watch. A
    /// connection whose peer is gone breaks within a minute in any case.
    public var idleTimeout: Duration?
    /// Whether the body is long and is read no faster than a disk can write. Such a request gets its own connection.
    public var isBulk: Bool

    public init(
        _ method: String, _ url: String, headers: [Header] = [], body: [UInt8] = [], timeout: Duration = .seconds(30),
        idleTimeout: Duration? = nil, isBulk: Bool = false
    ) {
        self.method = method
        self.url = url
        self.headers = headers
        self.body = body
        self.timeout = timeout
        self.idleTimeout = idleTimeout
        self.isBulk = isBulk
    }

    /// The parsed URL. The error, `invalid`, does not quote the URL, which may be a credential.
    public var serverURL: ServerURL {
        get throws(StatusError) {
            if let parsed = ServerURL(url) { return parsed }
            throw StatusError(.invalid, "the server's URL must have a host, a port from 1 to 65535, and no user name")
        }
    }
}

/// A response whose body has been read.
public struct HTTPResponse: Sendable, Hashable {
    public var status: Int
    public var headers: [HTTPRequest.Header]
    public var body: [UInt8]

    public init(status: Int, headers: [HTTPRequest.Header] = [], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    public func header(_ name: String) -> String? {
        headers.first { $0.name.lowercased() == name.lowercased() }?.value
    }
}

/// A response with a streamed body.
public struct HTTPStream: Sendable {
    public var status: Int
    public var headers: [HTTPRequest.Header]
    public var body: AsyncThrowingStream<[UInt8], any Error>

    public init(status: Int, headers: [HTTPRequest.Header] = [], body: AsyncThrowingStream<[UInt8], any Error>) {
        self.status = status
        self.headers = headers
        self.body = body
    }
}

/// The credentials of a client, the CAs that it trusts, and how it reaches servers.
public struct ClientIdentity: Sendable, Hashable {
    /// The trusted CA certificates in PEM; if empty, the system's trust store is used.
    public var caBundle: [UInt8]
    /// The client certificate and its key, PEM; empty for none.
    public var certificate: [UInt8]
    public var privateKey: [UInt8]
    /// The HTTP proxy to connect through (`CONNECT`); `nil` to connect directly. TLS runs through the proxy to the
    /// server itself.
    public var proxy: SocketEndpoint?
    /// `user:password` for the proxy's basic authentication (RFC 7617).
    public var proxyCredentials: String?
    /// DNS overrides, from a host name in a URL to an address or another name. The server's certificate must still
    /// match the name in the URL.
    public var hosts: [String: String]
    /// Whether a failed connection attempt is repeated. The pause between attempts grows to a minute, and later
    /// requests wait for it too, so a health check would notice late that a server is back.
    public var retriesConnections = true
    /// Whether the client may use the connections of other clients with the same identity.
    public var sharesConnections = true
    /// Whether the server's certificate is checked. Without that, send no secret, and verify the response otherwise.
    public var verifiesServer = true

    public init(
        caBundle: [UInt8] = [], certificate: [UInt8] = [], privateKey: [UInt8] = [], proxy: SocketEndpoint? = nil,
        hosts: [String: String] = [:]
    ) {
        self.caBundle = caBundle
        self.certificate = certificate
        self.privateKey = privateKey
        self.proxy = proxy
        self.hosts = hosts
    }
}

/// Sends requests over HTTP.
///
/// Every failure to get a response is a `StatusError`: `serviceUnavailable` if no connection was established,
/// `timeout` if no response arrived. In both cases the caller does not know what the server did.
public protocol HTTPClient: Sendable {
    /// - Parameter limit: The largest body to read, in bytes; a longer one throws `requestEntityTooLarge`.
    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse

    func open(_ request: HTTPRequest) async throws -> HTTPStream
}
