import APICore
import Effects
import OCI
import Synchronization

/// Sends requests to a registry: responds to its authentication challenges, and follows its redirects.
///
/// Bearer tokens follow the "Token Authentication Specification" of the CNCF's Distribution project.
final class RegistrySession: Sendable {
    private static let redirectLimit = 10
    private static let authorizationLimit = 256

    let url: String
    private let http: any HTTPClient
    private let credentials: RegistryCredentials?
    private let reachesOtherHosts: Bool
    /// The last `Authorization` header for each repository.
    private let authorizations = Mutex<[Repository: String]>([:])

    init(url: String, http: any HTTPClient, credentials: RegistryCredentials?, reachesOtherHosts: Bool) {
        self.url = url
        self.http = http
        self.credentials = credentials
        self.reachesOtherHosts = reachesOtherHosts
    }

    /// Returns the final response to a request, with the URL that it came from.
    ///
    /// - Parameter tolerated: The statuses besides 2xx that the caller handles. All others are thrown.
    func open(
        _ request: HTTPRequest, in repository: Repository, tolerating tolerated: Set<Int> = []
    ) async throws -> RegistryResponse {
        let authorization = authorizations.withLock { $0[repository] }
        var response = try await follow(request, authorization: authorization)
        if response.status == 401, isOwn(response.url), let renewed = try await authorize(response, for: repository) {
            authorizations.withLock { known in
                if known.count >= Self.authorizationLimit { known = [:] }
                known[repository] = renewed
            }
            response = try await follow(request, authorization: renewed)
        }
        guard !response.isSuccess, !tolerated.contains(response.status) else { return response }
        throw await failure(response, of: request.method, in: repository)
    }

    private func isOwn(_ target: ServerURL) -> Bool { target.origin == ServerURL(url)?.origin }

    /// Only the registry itself gets `authorization`, not the storage that it redirects to.
    private func follow(_ first: HTTPRequest, authorization: String?) async throws -> RegistryResponse {
        var address = first.url
        for _ in 0...Self.redirectLimit {
            let target = try checked(address)
            var request = first
            request.url = address
            request.idleTimeout = .seconds(60)
            if let authorization, isOwn(target) { request.headers.append(.init("Authorization", authorization)) }
            let response = try await send(request, to: target)
            guard [301, 302, 303, 307, 308].contains(response.status) else { return response }
            address = try response.location().text
        }
        throw StatusError(.badRequest, "\(url) redirects more than \(Self.redirectLimit) times")
    }

    private func send(_ request: HTTPRequest, to target: ServerURL) async throws -> RegistryResponse {
        do {
            return RegistryResponse(url: target, stream: try await http.open(request))
        } catch var error as StatusError {
            // The query of a redirect or of an upload is a credential.
            let redacted = error.message.replacing(request.url, with: target.origin)
            error.message = Self.problem(of: error, at: target).map { "\(target.origin) \($0)" } ?? redacted
            throw error
        }
    }

    /// Describes the failures of a connection for which the transport has only the name of an error.
    private static func problem(of error: StatusError, at target: ServerURL) -> String? {
        switch error.connectionFailure {
        case .unknownHost: "cannot be reached: its name cannot be resolved"
        case .untrustedServer: "has a certificate for another name, or from a CA that is not trusted"
        case .closed where target.scheme == "http":
            "closed the connection; a registry on loopback is reached without TLS, so use another of its addresses"
        case .closed: "closed the connection without responding"
        default: nil
        }
    }

    private func checked(_ address: String) throws(StatusError) -> ServerURL {
        guard let target = ServerURL(address) else {
            throw StatusError(.badRequest, "the URL of a registry must be https://HOST[:PORT], without a user name")
        }
        // A remote registry must not be able to direct requests at the services of this machine.
        guard target.scheme == "https" || (target.isLoopback && ServerURL(url)?.isLoopback == true) else {
            throw StatusError(.badRequest, "\(target.origin): use https://; http:// is only for a registry on loopback")
        }
        guard reachesOtherHosts || isOwn(target) else {
            throw StatusError(.badRequest, "\(url) refers to \(target.origin), which must not get its credentials")
        }
        return target
    }

    /// Returns the `Authorization` header that a challenge demands; `nil` if there is none to offer.
    private func authorize(_ response: RegistryResponse, for repository: Repository) async throws -> String? {
        let challenges = response.headers("WWW-Authenticate")
        guard let bearer = challenges.first(where: { $0.lowercased().hasPrefix("bearer ") }),
            let realm = Self.parameter("realm", of: bearer), ServerURL(realm) != nil
        else { return credentials?.basicAuthorization }
        let scopes = Self.parameter("scope", of: bearer) ?? "repository:\(repository):pull"
        var query = scopes.split(separator: " ").map { (name: "scope", value: String($0)) }
        if let service = Self.parameter("service", of: bearer) { query.append((name: "service", value: service)) }
        let target = try checked(realm)
        let request = HTTPRequest(
            "GET", target.adding(query: FormEncoding.encode(query)),
            headers: credentials.map { [HTTPRequest.Header("Authorization", $0.basicAuthorization)] } ?? [],
            idleTimeout: .seconds(60))
        let issued = try await send(request, to: target)
        guard issued.isSuccess else { throw await failure(issued, of: "a token", in: repository) }
        let json = try? JSONValue(parsing: try await issued.bytes(limit: 1 << 20))
        guard let token = json?["token"]?.stringValue ?? json?["access_token"]?.stringValue else {
            throw StatusError(.unauthorized, "\(target.origin) issued no token for \(repository)")
        }
        return "Bearer \(token)"
    }

    /// Returns the value of `name="value"` in a challenge (RFC 9110, section 11.2).
    private static func parameter(_ name: String, of challenge: String) -> String? {
        let match = challenge.matches(of: /(\w+)=(?:"([^"]*)"|([^,\s]*))/).first { $0.output.1.lowercased() == name }
        return match.flatMap { $0.output.2 ?? $0.output.3 }.map { String($0) }
    }

    private func failure(
        _ response: RegistryResponse, of action: String, in repository: Repository
    ) async -> StatusError {
        let json = try? JSONValue(parsing: try await response.bytes(limit: 64 << 10))
        let detail = (json?["errors"]?.arrayValue?.first ?? json)?["message"]?.stringValue?.prefix(500)
        var error = StatusError(json: ["code": JSONValue(response.status)])
        error.message =
            "\(response.url.origin) responded with \(response.status) to the request (\(action)) for \(repository)"
            + (detail.map { ": \($0)" } ?? "") + advice(for: response.status)
        return error
    }

    private func advice(for status: Int) -> String {
        switch status {
        case 401 where credentials == nil: "; check the name, or provide credentials for this registry"
        case 401: "; check the name, and the password of \(credentials?.username ?? "")"
        case 403: "; check the name, and the user's permissions"
        case 429: "; the registry limits requests, so sign in to it or try again later"
        default: ""
        }
    }
}
