import CorbelAPI
import Effects
import Synchronization
import TestSupport
import Testing

@testable import Identity
@testable import PKI

@Suite("Keys of an OpenID Connect provider", .timeLimit(.minutes(1)))
struct OIDCProviderTests {
    private static let issuer = "https://id.example.com/realm"

    /// The documents of a provider.
    private final class Documents: Sendable {
        /// The IDs of the keys; `nil` while the provider is unavailable.
        let keyIDs: Mutex<[String]?>
        private let metadata: JSONValue

        init(
            _ keyIDs: [String]?,
            metadata: JSONValue = [
                "issuer": .string(OIDCProviderTests.issuer), "jwks_uri": "https://keys.example.com/",
            ]
        ) {
            self.keyIDs = Mutex(keyIDs)
            self.metadata = metadata
        }

        func respond(_ request: HTTPRequest) throws -> HTTPResponse {
            guard let keyIDs = keyIDs.withLock({ $0 }) else { throw StatusError(.serviceUnavailable, "unavailable") }
            switch request.url {
            case OIDCProviderTests.issuer + "/.well-known/openid-configuration":
                return HTTPResponse(status: 200, body: metadata.encoded)
            case "https://keys.example.com/":
                // The public key of RFC 7517, A.1.
                let keys: [JSONValue] = keyIDs.map {
                    [
                        "kty": "EC", "crv": "P-256", "kid": .string($0),
                        "x": "MKBCTNIcKUSDii11ySs3526iDZ8AiTo7Tu6KPAqv7D4",
                        "y": "4Etl6SRW2YiLUrN5vfvVHuhp7x8PxltmWWlbbM4IFyM",
                    ]
                }
                return HTTPResponse(status: 200, body: (["keys": .array(keys)] as JSONValue).encoded)
            default: return HTTPResponse(status: 404)
            }
        }
    }

    /// Runs a provider with these documents during `body`.
    private func with(
        _ documents: Documents, _ body: (OIDCProvider, ManualClock, ScriptedHTTPClient) async throws -> Void
    ) async throws {
        let clock = ManualClock()
        let httpClient = ScriptedHTTPClient { try documents.respond($0) }
        let provider = OIDCProvider(
            try OIDCConfiguration(issuerURL: Self.issuer, clientID: "corbel"), httpClient: httpClient, time: clock,
            logger: quiet)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await provider.run() }
            try await body(provider, clock, httpClient)
            group.cancelAll()
        }
    }

    /// Returns a provider that never completes a response.
    private func unresponsiveProvider(_ clock: ManualClock) throws -> OIDCProvider {
        let httpClient = ScriptedHTTPClient { _ in
            try await clock.sleep(for: .seconds(86_400))
            return HTTPResponse(status: 200)
        }
        return OIDCProvider(
            try OIDCConfiguration(issuerURL: Self.issuer, clientID: "corbel"), httpClient: httpClient, time: clock,
            logger: quiet)
    }

    /// Returns a token without a signature.
    private func token(_ keyID: String) throws -> JSONWebToken {
        let parts: [JSONValue] = [["alg": "ES256", "kid": .string(keyID)], ["iss": .string(Self.issuer)]]
        return try #require(JSONWebToken(parts.map { Base64URL.encode($0.encoded) + "." }.joined()))
    }

    private func knows(_ keyID: String, _ provider: OIDCProvider) async throws -> Bool {
        let token = try token(keyID)
        return await provider.keys(for: token)?.hasKey(of: token) ?? false
    }

    @Test("Keys are fetched again for a token that names an unknown one, but at most every ten seconds")
    func refetchesForUnknownKey() async throws {
        let documents = Documents(["one"])
        try await with(documents) { provider, clock, httpClient async throws in
            #expect(try await knows("one", provider))
            documents.keyIDs.withLock { $0 = ["one", "two"] }
            #expect(try await !knows("two", provider))
            #expect(httpClient.calls.count == 2)
            await clock.advance(by: .seconds(10))
            #expect(try await knows("one", provider))
            #expect(httpClient.calls.count == 2)
            #expect(try await knows("two", provider))
            #expect(httpClient.calls.count == 4)
        }
    }

    @Test("Keys that the provider has withdrawn are forgotten within an hour")
    func dropsWithdrawnKeys() async throws {
        let documents = Documents(["one", "two"])
        try await with(documents) { provider, clock, _ async throws in
            #expect(try await knows("one", provider))
            documents.keyIDs.withLock { $0 = ["two"] }
            await clock.advance(by: .seconds(10))
            await clock.advance(by: .seconds(3600))
            try await until { try await !knows("one", provider) }
            #expect(try await knows("two", provider))
        }
    }

    @Test("While the provider is unavailable, tokens are refused, except with keys that are known")
    func usesCachedKeysDuringOutage() async throws {
        let documents = Documents(nil)
        try await with(documents) { provider, clock, _ in
            let token = try token("one")
            let error = await #expect(throws: StatusError.self) { try await provider.user(of: token) }
            #expect(error?.reason == .unauthorized && error?.message.contains("not available yet") == true)
            documents.keyIDs.withLock { $0 = ["one"] }
            await clock.advance(by: .seconds(10))
            #expect(try await knows("one", provider))
            documents.keyIDs.withLock { $0 = nil }
            await clock.advance(by: .seconds(10))
            #expect(try await !knows("two", provider))
            #expect(try await knows("one", provider))
        }
    }

    @Test("A provider that never completes its response delays a request by ten seconds at most")
    func unresponsiveProviderTimesOut() async throws {
        let clock = ManualClock()
        let provider = try unresponsiveProvider(clock)
        let token = try token("one")
        await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await provider.run() }
            async let keys = provider.keys(for: token)
            await clock.advance(by: .seconds(10), withSleepers: 2)
            let found = await keys
            #expect(found == nil)
            group.cancelAll()
        }
    }

    @Test("A limited number of requests wait for the keys, and others return at once")
    func limitsWaitingRequests() async throws {
        let clock = ManualClock()
        let provider = try unresponsiveProvider(clock)
        let token = try token("one")
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await provider.run() }
            for _ in 0..<OIDCProvider.waitingLimit { group.addTask { _ = await provider.keys(for: token) } }
            try await until { provider.waitingCount == OIDCProvider.waitingLimit }
            let found = await provider.keys(for: token)
            #expect(found == nil)
            group.cancelAll()
        }
        #expect(provider.waitingCount == 0)
    }

    @Test(
        "Metadata of another issuer, or with keys that are not protected by TLS, is not used",
        arguments: [
            ["issuer": "https://id.example.com/realm/", "jwks_uri": "https://keys.example.com/"],
            ["issuer": "https://id.example.com/realm", "jwks_uri": "http://keys.example.com/"],
            ["issuer": "https://id.example.com/realm"], [],
        ] as [JSONValue])
    func ignoresInvalidMetadata(metadata: JSONValue) async throws {
        try await with(Documents(["one"], metadata: metadata)) { provider, _, _ async throws in
            #expect(try await !knows("one", provider))
        }
    }
}
