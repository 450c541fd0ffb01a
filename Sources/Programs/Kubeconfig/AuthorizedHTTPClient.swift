import CorbelAPI
import Effects
import Synchronization

/// Adds a user's credentials to requests, and renews them when they expire. A command may wait for an hour, and some
/// credentials are valid for only minutes.
final class AuthorizedHTTPClient: HTTPClient {
    private let impersonated: ImpersonatedUser?
    private let time: any TimeSource
    private let connect: @Sendable (Credentials) throws -> any HTTPClient
    private let renew: @Sendable () async throws -> Credentials
    private let warn: @Sendable (String) -> Void
    /// The warnings so far. A dry run and the write that follows it have the same ones.
    private let warnings = Mutex<Set<String>>([])
    private let credentials: Mutex<Credentials>
    /// Serializes calls of `renew`, so that the concurrent requests of `corbel connect` cause only one sign-in.
    private let renewalLock = AsyncSemaphore(width: 1)

    /// - Parameters:
    ///   - impersonated: The user to act as; `nil` for the user of the credentials.
    ///   - warn: Receives the text of each `Warning` header once.
    ///   - connect: Returns the client that presents the certificate of the credentials, if they have one.
    ///   - renew: Returns new credentials.
    init(
        _ credentials: Credentials, as impersonated: ImpersonatedUser? = nil,
        warn: @escaping @Sendable (String) -> Void = { _ in }, time: any TimeSource,
        connecting connect: @escaping @Sendable (Credentials) throws -> any HTTPClient,
        renewing renew: @escaping @Sendable () async throws -> Credentials
    ) {
        self.impersonated = impersonated
        self.time = time
        self.connect = connect
        self.renew = renew
        self.warn = warn
        self.credentials = Mutex(credentials)
    }

    func send(_ request: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let credentials = try await validCredentials()
        let response = try await connect(credentials).send(authorized(request, credentials), limit: limit)
        if response.status == 401 { expire(credentials) }
        for header in response.headers where header.name.lowercased() == "warning" {
            // The value is `299 - "text"` (RFC 7234, 5.5).
            guard let text = (try? JSONValue(parsing: String(header.value.drop { $0 != "\"" })))?.stringValue,
                warnings.withLock({ $0.count < 100 && $0.insert(text).inserted })
            else { continue }
            warn(text)
        }
        return response
    }

    func open(_ request: HTTPRequest) async throws -> HTTPStream {
        let credentials = try await validCredentials()
        let stream = try await connect(credentials).open(authorized(request, credentials))
        if stream.status == 401 { expire(credentials) }
        return stream
    }

    /// Makes the next request renew credentials that the server has rejected. Not every plugin reports an expiry.
    private func expire(_ rejected: Credentials) {
        credentials.withLock { known in
            if known == rejected { known.expiry = time.now }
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
        await renewalLock.enter()
        defer { renewalLock.leave() }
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
