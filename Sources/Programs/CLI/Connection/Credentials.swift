import CorbelAPI
import Effects
import PKI
import Synchronization

/// The credentials of a user: a bearer token, a client certificate, or both.
struct Credentials: Hashable {
    var token: String?
    /// The client certificate and its key, PEM; empty for none.
    var certificate: [UInt8]
    var privateKey: [UInt8]
    /// When others have to be requested; `nil` if these are all there is.
    var expiry: Timestamp?

    /// Returns an identity with these credentials.
    ///
    /// - Parameter anonymous: The identity without credentials.
    func identity(from anonymous: ClientIdentity) -> ClientIdentity {
        var identity = anonymous
        (identity.certificate, identity.privateKey) = (certificate, privateKey)
        return identity
    }

    /// Reads the client certificate, which may be followed by those of intermediate authorities; returns `nil` if there
    /// is none.
    func certificateInfo() throws -> CertificateInfo? {
        guard !certificate.isEmpty else { return nil }
        let text = String(decoding: certificate, as: UTF8.self)
        let end = text.firstRange(of: "-----END CERTIFICATE-----")?.upperBound ?? text.endIndex
        do {
            return try CertificateInfo(pem: PEM(text: String(text[..<end])))
        } catch {
            throw CommandFailure("the user's client certificate cannot be read: \(error.message)")
        }
    }
}

/// Sends requests with a user's credentials, and gets others when they have expired: a command may wait for an hour,
/// and some credentials are valid for minutes.
final class AuthorizedHTTPClient: HTTPClient {
    private let impersonated: ImpersonatedUser?
    private let time: any TimeSource
    private let connect: @Sendable (Credentials) throws -> any HTTPClient
    private let renew: @Sendable () async throws -> Credentials
    private let credentials: Mutex<Credentials>
    /// Admits one request at a time to `renew`. `corbel connect` sends several at once, and its user signs in once.
    private let turn = AsyncSemaphore(width: 1)

    /// - Parameters:
    ///   - impersonated: The user to act as; `nil` for the user of the credentials.
    ///   - connect: Returns the client that presents the certificate of the credentials, if they have one.
    ///   - renew: Returns the credentials that follow those that have expired.
    init(
        _ credentials: Credentials, as impersonated: ImpersonatedUser? = nil, time: any TimeSource,
        connecting connect: @escaping @Sendable (Credentials) throws -> any HTTPClient,
        renewing renew: @escaping @Sendable () async throws -> Credentials
    ) {
        self.impersonated = impersonated
        self.time = time
        self.connect = connect
        self.renew = renew
        self.credentials = Mutex(credentials)
    }

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let credentials = try await validCredentials()
        let reply = try await connect(credentials).send(authorized(request, credentials), limit: limit)
        if reply.status == 401 { expire(credentials) }
        return reply
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream {
        let credentials = try await validCredentials()
        let stream = try await connect(credentials).open(authorized(request, credentials))
        if stream.status == 401 { expire(credentials) }
        return stream
    }

    /// Lets the next request get other credentials, because the server refuses these. Not every plugin says when they
    /// expire.
    private func expire(_ refused: Credentials) {
        credentials.withLock { known in
            if known == refused { known.expiry = time.now }
        }
    }

    private func authorized(_ request: HTTPRequest, _ credentials: Credentials) -> HTTPRequest {
        var authorized = request
        if let token = credentials.token {
            authorized.headers.append(HTTPRequest.Header("Authorization", "Bearer \(token)"))
        }
        authorized.headers += impersonated?.headers ?? []
        return authorized
    }

    private func validCredentials() async throws -> Credentials {
        if let valid { return valid }
        await turn.enter()
        defer { turn.leave() }
        if let valid { return valid }
        let renewed = try await renew()
        credentials.withLock { $0 = renewed }
        return renewed
    }

    /// The credentials; `nil` if they have expired.
    private var valid: Credentials? {
        let known = credentials.withLock { $0 }
        if let expiry = known.expiry, expiry <= time.now { return nil }
        return known
    }
}
