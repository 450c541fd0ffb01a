import APIServer
import CorbelAPI
public import Effects
public import Logging
import PKI
import Synchronization

/// An OpenID Connect provider whose users the hub accepts.
///
/// The provider's keys are fetched in the background. A request waits for a fetch only if its token has an unknown key
/// ID.
public final class OIDCProvider: Sendable {
    /// How often the keys are refreshed. A key that the provider has withdrawn is accepted until the next refresh.
    private static let refreshInterval = Duration.seconds(3600)
    /// The minimum time between two fetches, however many tokens have unknown key IDs.
    private static let minimumInterval = Duration.seconds(10)
    /// The timeout of a whole fetch, and of any other request to the provider.
    private static let timeout = Duration.seconds(10)
    /// The maximum size of a response from the provider, in bytes.
    private static let documentLimit = 256 << 10
    /// The maximum number of requests that wait for keys. They are not authenticated yet, so without a limit anybody
    /// could exhaust the hub's memory while the provider is unresponsive.
    static let waitingLimit = 1000

    /// One fetch of the keys: pending, in progress or complete.
    private struct Fetch {
        /// Starts the fetch before `refreshInterval` has passed.
        let trigger = Signal()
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

    /// - Parameter httpClient: A client that trusts the provider's CA.
    public init(_ configuration: OIDCConfiguration, httpClient: any HTTPClient, time: any TimeSource, logger: Logger) {
        self.configuration = configuration
        self.httpClient = httpClient
        self.time = time
        self.logger = logger
    }

    // MARK: Users

    /// Whether the token's unverified `iss` claim names this provider.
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

    /// Whether one of the provider's keys has signed a token, whatever its claims are.
    func hasSigned(_ token: JSONWebToken) async -> Bool { await keys(for: token)?.verify(token) ?? false }

    /// Returns the cached keys, after a fetch if the token's key ID is unknown; `nil` if no fetch has succeeded yet.
    func keys(for token: JSONWebToken) async -> JSONWebKeySet? {
        if let keys = state.withLock({ $0.keys }), keys.hasKey(of: token) { return keys }
        await waitForFetch()
        return state.withLock { $0.keys }
    }

    // MARK: Requests

    /// Returns the URL of an endpoint, such as `token_endpoint`, from the provider's discovery document.
    ///
    /// - Throws: `serviceUnavailable` if no fetch has succeeded since the hub started.
    func endpoint(_ name: String) async throws(StatusError) -> String {
        if state.withLock({ $0.metadata == nil }) { await waitForFetch() }
        guard let metadata = state.withLock({ $0.metadata }) else {
            throw StatusError(
                .serviceUnavailable, "\(configuration.issuer) has not responded yet; see the hub's log")
        }
        return try Self.address(name, in: metadata)
    }

    /// Sends a request to the provider, with a timeout and a limit on the size of the response.
    func send(_ request: HTTPRequest) async throws -> HTTPResponse {
        try await withTimeout { try await self.httpClient.send(request, limit: Self.documentLimit) }
    }

    /// Limits the total duration of `request`, even if the provider keeps sending data slowly.
    private func withTimeout<Value: Sendable>(
        _ request: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try await firstResult(of: [
            request,
            {
                try await self.time.sleep(for: Self.timeout)
                throw StatusError(.timeout, "no complete response within \(Self.timeout.goNotation)")
            },
        ])
    }

    // MARK: Keys

    /// Triggers a fetch and waits for it. Returns at once if `waitingLimit` requests are already waiting.
    private func waitForFetch() async {
        let fetch = state.withLock { state -> Fetch? in
            guard state.waiting < Self.waitingLimit else { return nil }
            state.waiting += 1
            return state.fetch
        }
        guard let fetch else { return }
        defer { state.withLock { $0.waiting -= 1 } }
        fetch.trigger.send()
        await fetch.completion.wait()
    }

    /// The number of requests that wait for keys.
    var waitingCount: Int { state.withLock { $0.waiting } }

    /// Refreshes the keys until it is cancelled. While the provider is unavailable, the cached keys stay in use.
    func run() async throws {
        // A tenant's provider stops when it is changed, and no request may wait for it from then on.
        defer { state.withLock { $0.fetch }.completion.send() }
        while true {
            try await refresh()
            // During this sleep, tokens with unknown key IDs are rejected without waiting.
            try await time.sleep(for: Self.minimumInterval)
            let next = Fetch()
            state.withLock { $0.fetch = next }
            try await runTogether([next.trigger.wait, { try await self.time.sleep(for: Self.refreshInterval) }])
        }
    }

    private func refresh() async throws {
        defer { state.withLock { $0.fetch }.completion.send() }
        do {
            let (metadata, keys) = try await withTimeout { try await self.fetchKeys() }
            state.withLock { state in
                state.metadata = metadata
                state.keys = keys
            }
        } catch let error as StatusError {
            logger.warning(
                "cannot fetch the keys of the OIDC provider",
                metadata: ["issuer": "\(configuration.issuer)", "error": "\(error)"])
        }
    }

    /// Fetches the discovery document, and the keys at its `jwks_uri` (OpenID Connect Discovery 1.0, section 4).
    func fetchKeys() async throws -> (JSONValue, JSONWebKeySet) {
        let issuer = configuration.issuer
        let metadata = try await document(
            at: (issuer.hasSuffix("/") ? String(issuer.dropLast()) : issuer) + "/.well-known/openid-configuration")
        guard metadata["issuer"] == .string(issuer) else {
            let found = metadata["issuer"]?.stringValue ?? ""
            throw StatusError(.invalid, "the provider's issuer \"\(found)\" does not match the configured issuer URL")
        }
        return (metadata, try JSONWebKeySet(json: try await document(at: Self.address("jwks_uri", in: metadata))))
    }

    private static func address(_ name: String, in metadata: JSONValue) throws(StatusError) -> String {
        guard let address = metadata[name]?.stringValue, ServerURL(address)?.isHTTPS == true else {
            throw StatusError(.invalid, "the provider's \(name) must start with https://")
        }
        // One of them becomes the `Location` of a response, where a line break would start another header.
        guard address.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
            throw StatusError(.invalid, "the provider's \(name) must consist of printable ASCII characters")
        }
        return address
    }

    private func document(at url: String) async throws -> JSONValue {
        let response = try await httpClient.send(
            HTTPRequest("GET", url, timeout: Self.timeout), limit: Self.documentLimit)
        guard response.status == 200 else {
            throw StatusError(.serviceUnavailable, "\(url) returned status \(response.status)")
        }
        do {
            return try JSONValue(parsing: response.body)
        } catch {
            throw StatusError(.invalid, "\(url) is not a JSON document: \(error)")
        }
    }
}
