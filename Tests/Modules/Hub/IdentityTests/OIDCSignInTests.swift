import APIServer
import CorbelAPI
import Crypto
import Effects
import TestSupport
import Testing

@testable import Identity
@testable import PKI

@Suite("Sign-ins at the page of an OpenID Connect provider", .timeLimit(.minutes(1)))
struct OIDCSignInTests {
    private static let issuer = "https://id.example.com"
    private static let callback = "https://hub.example.com/session/oidc/callback"

    /// A provider that accepts every code, and puts it into the token as the nonce.
    private struct FakeProvider: Sendable {
        let key = P256.Signing.PrivateKey()
        var isDown = false
        var page = OIDCSignInTests.issuer + "/authorize?tenant=1"
        /// What the token endpoint returns instead of a token.
        var failure: HTTPResponse?

        func respond(_ request: HTTPRequest) throws -> HTTPResponse {
            if isDown { throw StatusError(.serviceUnavailable, "unavailable") }
            switch request.url {
            case OIDCSignInTests.issuer + "/keys":
                let point = Array(key.publicKey.rawRepresentation)
                return document([
                    "keys": [
                        [
                            "kty": "EC", "crv": "P-256", "kid": "one",
                            "x": .string(Base64URL.encode(Array(point.prefix(32)))),
                            "y": .string(Base64URL.encode(Array(point.suffix(32)))),
                        ]
                    ]
                ])
            case OIDCSignInTests.issuer + "/token":
                let code = try OIDCSignInTests.fields(String(decoding: request.body, as: UTF8.self))["code"]
                return try failure ?? document(["id_token": .string(token(nonce: code ?? ""))])
            default:
                return document([
                    "issuer": .string(OIDCSignInTests.issuer), "jwks_uri": .string(OIDCSignInTests.issuer + "/keys"),
                    "authorization_endpoint": .string(page),
                    "token_endpoint": .string(OIDCSignInTests.issuer + "/token"),
                ])
            }
        }

        private func document(_ json: JSONValue) -> HTTPResponse { HTTPResponse(status: 200, body: json.encoded) }

        private func token(nonce: String) throws -> String {
            let header: JSONValue = ["alg": "ES256", "kid": "one"]
            let claims: JSONValue = [
                "iss": .string(OIDCSignInTests.issuer), "aud": "corbel", "sub": "ada", "exp": 1_800_000_600,
                "nonce": .string(nonce),
            ]
            let signed = Base64URL.encode(header.encoded) + "." + Base64URL.encode(claims.encoded)
            return signed + "." + Base64URL.encode(Array(try key.signature(for: Array(signed.utf8)).rawRepresentation))
        }
    }

    private static func fields(_ text: some StringProtocol) throws -> [String: String] {
        Dictionary(try FormEncoding.decode(text).map { ($0.name, $0.value) }) { first, _ in first }
    }

    /// Runs `body` while the keys of the provider are kept up to date.
    private func with(
        _ provider: FakeProvider = FakeProvider(), clientSecret: String = "",
        _ body: (OIDCSignIn, ScriptedHTTPClient) async throws -> Void
    ) async throws {
        var configuration = try OIDCConfiguration(
            issuerURL: Self.issuer, clientID: "corbel", redirectURL: Self.callback, extraScopes: ["email"])
        configuration.clientSecret = clientSecret
        let httpClient = ScriptedHTTPClient { try provider.respond($0) }
        let verifier = OIDCProvider(configuration, httpClient: httpClient, time: ManualClock(), logger: quiet)
        let signIn = try #require(OIDCSignIn(verifier, random: CountedRandom()))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await verifier.run() }
            try await body(signIn, httpClient)
            group.cancelAll()
        }
    }

    @Test("A code is exchanged for an ID token, with the secret of the client if it has one", arguments: ["", "a:b"])
    func exchangesCodeForToken(clientSecret: String) async throws {
        try await with(clientSecret: clientSecret) { signIn, httpClient async throws in
            let (address, secret) = try await signIn.start()
            #expect(address.hasPrefix(Self.issuer + "/authorize?tenant=1&") && !address.contains(secret))
            let query = try Self.fields(address.drop { $0 != "&" })
            #expect(query["response_type"] == "code" && query["code_challenge_method"] == "S256")
            #expect(query["redirect_uri"] == Self.callback && query["scope"] == "openid email")

            let (state, nonce) = (try #require(query["state"]), try #require(query["nonce"]))
            let token = try await signIn.complete([("code", nonce), ("state", state)], secret: secret)
            #expect(JSONWebToken(token)?.payload["sub"] == "ada")
            let request = try #require(httpClient.calls.last)
            let form = try Self.fields(String(decoding: request.body, as: UTF8.self))
            #expect(form["code_verifier"] == secret && form["redirect_uri"] == Self.callback)
            let authorization = request.headers.first { $0.name == "Authorization" }?.value
            if clientSecret.isEmpty {
                #expect(authorization == nil && form["client_id"] == "corbel")
            } else {
                // The secret is encoded twice (RFC 6749, section 2.3.1).
                #expect(authorization == "Basic " + Base64.encode(Array("corbel:a%3Ab".utf8)))
                #expect(form["client_id"] == nil)
            }
        }
    }

    @Test("A browser completes only the sign-in that it started, and only with a token that was issued for it")
    func rejectsForeignStateAndNonce() async throws {
        try await with { signIn, httpClient async throws in
            let (address, secret) = try await signIn.start()
            let state = try #require(try Self.fields(address)["state"])
            let other = try await signIn.start().secret
            let requests = httpClient.calls.count
            for (state, secret) in [(state, ""), (state, other), ("", secret), ("", "")] {
                let error = await #expect(throws: StatusError.self) {
                    try await signIn.complete([("code", "1"), ("state", state), ("error", "x")], secret: secret)
                }
                #expect(error?.reason == .badRequest && error?.message.contains("another browser") == true)
            }
            #expect(httpClient.calls.count == requests)
            let error = await #expect(throws: StatusError.self) {
                try await signIn.complete([("code", "another-nonce"), ("state", state)], secret: secret)
            }
            #expect(error?.reason == .unauthorized && error?.message.contains("does not belong") == true)
        }
    }

    @Test(
        "The provider's errors are reported with a remedy",
        arguments: [
            (400, #"{"error": "invalid_client", "error_description": "Bad secret"}"#, "Bad secret; --oidc-"),
            (400, #"{"error": "invalid_grant"}"#, "\"invalid_grant\"; sign in again"),
            (400, #"{"error": "new_error"}"#, "reports \"new_error\""), (502, "<html>", "status 502"),
            (200, "{}", "without an ID token"),
        ])
    func explainsProviderErrors(status: Int, body: String, message: String) async throws {
        let failure = HTTPResponse(status: status, body: Array(body.utf8))
        try await with(FakeProvider(failure: failure)) { signIn, _ async throws in
            let (address, secret) = try await signIn.start()
            let state = try #require(try Self.fields(address)["state"])
            let error = await #expect(throws: StatusError.self) {
                try await signIn.complete([("code", "1"), ("state", state)], secret: secret)
            }
            #expect(error?.message.contains(message) == true, "\(error?.message ?? "")")
            let denial = await #expect(throws: StatusError.self) {
                try await signIn.complete([("error", "access_denied"), ("state", state)], secret: secret)
            }
            #expect(denial?.message.contains("can give you access") == true)
        }
    }

    @Test("A provider cannot add headers to the redirect to its page")
    func rejectsLineBreaks() async throws {
        try await with(FakeProvider(page: Self.issuer + "/\r\nset-cookie: a=b")) { signIn, _ async throws in
            let error = await #expect(throws: StatusError.self) { try await signIn.start() }
            #expect(error?.reason == .invalid)
        }
    }

    @Test("A provider that has never responded is reported")
    func reportsUnavailableProvider() async throws {
        try await with(FakeProvider(isDown: true)) { signIn, _ async throws in
            let error = await #expect(throws: StatusError.self) { try await signIn.start() }
            #expect(error?.isTransient == true && error?.message.contains("has not responded yet") == true)
        }
    }
}
