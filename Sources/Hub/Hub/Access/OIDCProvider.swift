import APIServer
import CorbelAPI
public import Effects
public import Logging
import PKI
import Synchronization

/// An OpenID Connect provider whose users the hub accepts.
///
/// Its keys are fetched in the background. Only a request with a token that names an unknown key waits for that.
public final class OIDCProvider: Sendable {
    /// How often the keys are fetched if no token names an unknown one. Keys that the provider has withdrawn are
    /// accepted until then.
    private static let refreshInterval = Duration.seconds(3600)
    /// The time between two fetches, however many tokens name unknown keys.
    private static let shortestInterval = Duration.seconds(10)
    /// The time for a whole fetch, and for the answer to any other request.
    private static let timeout = Duration.seconds(10)
    /// The maximum length of each document of the provider.
    private static let documentLimit = 256 << 10
    /// The maximum number of requests that wait for keys. Their clients are still unknown, and while the provider does
    /// not answer, strangers could otherwise fill the memory with them.
    static let waitingLimit = 1000

    /// A fetch of the keys, which is to come, in progress or complete.
    private struct Fetch {
        /// Sent if the fetch should not wait any longer.
        let demand = Signal()
        let completion = Signal()
    }

    private struct State {
        var metadata: JSONValue?
        var keys: JSONWebKeySet?
        var fetch = Fetch()
        /// The number of requests that wait for the fetch.
        var waiting = 0
    }

    let configuration: OIDCConfiguration
    private let httpClient: any HTTPClient
    private let time: any TimeSource
    private let logger: Logger
    private let state = Mutex(State())

    /// - Parameter client: The client for the provider's documents, with the authorities that its server is trusted by.
    public init(_ configuration: OIDCConfiguration, httpClient: any HTTPClient, time: any TimeSource, logger: Logger) {
        self.configuration = configuration
        self.httpClient = httpClient
        self.time = time
        self.logger = logger
    }

    // MARK: Users

    /// Whether a token claims to be from this provider, and is to be verified by it.
    func isIssuer(of token: JSONWebToken) -> Bool { token.claimedIssuer == configuration.issuer }

    /// Returns the user that an ID token identifies.
    ///
    /// - Throws: `unauthorized` if the token is not valid, or if the provider's keys are not available.
    func user(of token: JSONWebToken) async throws -> UserInfo {
        try await configuration.user(claims(of: token))
    }

    /// Verifies an ID token, and returns its claims.
    func claims(of token: JSONWebToken) async throws -> JSONValue {
        guard let keys = await keys(for: token) else {
            throw StatusError(.unauthorized, "the keys of \(configuration.issuer) are not available yet")
        }
        return try token.claims(
            from: configuration.issuer, to: configuration.clientID, signedWith: keys, at: time.now)
    }

    /// Returns the known keys, after another fetch if the token names none of them; `nil` if none are known.
    func keys(for token: JSONWebToken) async -> JSONWebKeySet? {
        if let keys = state.withLock({ $0.keys }), keys.hasKey(of: token) { return keys }
        await waitForFetch()
        return state.withLock { $0.keys }
    }

    // MARK: Requests

    /// Returns the address of an endpoint, such as `token_endpoint`, from the provider's metadata.
    ///
    /// - Throws: `serviceUnavailable` if the provider has not answered since the hub started.
    func endpoint(_ name: String) async throws(StatusError) -> String {
        if state.withLock({ $0.metadata == nil }) { await waitForFetch() }
        guard let metadata = state.withLock({ $0.metadata }) else {
            throw StatusError(
                .serviceUnavailable, "\(configuration.issuer) has not answered yet, and the hub's log says why")
        }
        return try Self.address(name, in: metadata)
    }

    /// Sends a request to the provider, and limits the answer in time and length.
    func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        try await inTime { try await self.httpClient.send(request, limit: Self.documentLimit) }
    }

    /// Ends a request after a while, however slowly the provider answers.
    private func inTime<Answer: Sendable>(
        _ request: @escaping @Sendable () async throws -> Answer
    ) async throws -> Answer {
        try await firstResult(of: [
            request,
            {
                try await self.time.sleep(for: Self.timeout)
                throw StatusError(.timeout, "no complete answer within \(Self.timeout)")
            },
        ])
    }

    // MARK: Keys

    /// Demands a fetch, and returns once it is complete, or at once if too many requests wait for it already.
    private func waitForFetch() async {
        let fetch = state.withLock { state -> Fetch? in
            guard state.waiting < Self.waitingLimit else { return nil }
            state.waiting += 1
            return state.fetch
        }
        guard let fetch else { return }
        defer { state.withLock { $0.waiting -= 1 } }
        fetch.demand.send()
        await fetch.completion.wait()
    }

    /// The number of requests that wait for keys.
    var waitingCount: Int { state.withLock { $0.waiting } }

    /// Keeps the keys up to date until it is cancelled. While the provider does not answer, the known ones stay in use.
    func run() async throws {
        while true {
            try await refresh()
            // Until this is over, tokens with unknown keys are refused without waiting.
            try await time.sleep(for: Self.shortestInterval)
            let next = Fetch()
            state.withLock { $0.fetch = next }
            try await runTogether([next.demand.wait, { try await self.time.sleep(for: Self.refreshInterval) }])
        }
    }

    private func refresh() async throws {
        defer { state.withLock { $0.fetch }.completion.send() }
        do {
            let (metadata, keys) = try await inTime { try await self.fetchKeys() }
            state.withLock { state in
                state.metadata = metadata
                state.keys = keys
            }
        } catch let error as StatusError {
            logger.warning("cannot fetch the keys of \(configuration.issuer): \(error.message)")
        }
    }

    /// Fetches the provider's metadata, and the keys from where it says (OpenID Connect Discovery 1.0, section 4).
    private func fetchKeys() async throws -> (JSONValue, JSONWebKeySet) {
        let issuer = configuration.issuer
        let metadata = try await document(
            at: (issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer) + "/.well-known/openid-configuration")
        guard metadata["issuer"] == .string(issuer) else {
            let found = metadata["issuer"]?.stringValue ?? ""
            throw StatusError(.invalid, "it calls itself \"\(found)\", and --oidc-issuer-url must be the same")
        }
        return (metadata, try JSONWebKeySet(json: try await document(at: Self.address("jwks_uri", in: metadata))))
    }

    private static func address(_ name: String, in metadata: JSONValue) throws(StatusError) -> String {
        guard let address = metadata[name]?.stringValue, address.hasPrefix("https://") else {
            throw StatusError(.invalid, "the \(name) in its metadata must begin with https://")
        }
        return address
    }

    private func document(at url: String) async throws -> JSONValue {
        let response = try await httpClient.send(
            HTTPRequest("GET", url, timeout: Self.timeout), limit: Self.documentLimit)
        guard response.status == 200 else {
            throw StatusError(.serviceUnavailable, "\(url) answered with status \(response.status)")
        }
        do {
            return try JSONValue(parsing: response.body)
        } catch {
            throw StatusError(.invalid, "\(url) is not a JSON document: \(error)")
        }
    }
}
