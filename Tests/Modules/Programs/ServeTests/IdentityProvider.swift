import APIServer
import CorbelAPI
import Crypto
import Effects
import EffectsLinux
import HTTPServer
import Logging
import PKI
import Synchronization

/// A fake OpenID Connect provider with a single key, on a port of its own.
final class IdentityProvider: RequestHandler, Authenticator {
    private let key = P256.Signing.PrivateKey()
    private let port = Mutex(0)

    var url: String { "https://127.0.0.1:\(port.withLock { $0 })" }

    /// Serves while `body` runs.
    ///
    /// - Parameter caFile: The file to write the certificate of the provider's CA to.
    static func with(
        caFile: String, _ body: @escaping @Sendable (IdentityProvider) async throws -> Void
    ) async throws {
        let (now, random) = (SystemClock().now, SystemRandom())
        let ca = try CertificateAuthority.selfSigned(commonName: "provider", now: now, random: random)
        try await LinuxFiles().writeDurably(caFile, ca.certificate.bytes, mode: 0o600)
        let server = try ca.issue(
            .server("provider", reachedAs: ["127.0.0.1"]), now: now, validity: .seconds(3600), random: random)
        let provider = IdentityProvider()
        let (ports, listening) = AsyncStream.makeStream(of: Int.self)
        let httpServer = try HTTPServer(
            .init(
                host: "127.0.0.1", port: 0, certificate: server.certificate.bytes,
                privateKey: server.privateKey.pem.bytes, clientCAs: [ca.certificate.bytes]),
            handler: provider, authenticator: provider, logger: Logger(label: "test"),
            onListening: { listening.yield($0) })
        try await runTogether([
            httpServer.run,
            {
                for await port in ports {
                    provider.port.withLock { $0 = port }
                    return try await body(provider)
                }
            },
        ])
    }

    func authenticate(certificate: [UInt8]?, bearerToken: String?) async throws -> UserInfo { .anonymous }

    func handle(_ request: APIRequest) async -> APIResponse {
        switch request.path {
        case "/keys": return .document(.init(body: keys.encoded))
        case "/authorize": return signIn(Self.values(request.query))
        case "/token":
            do {
                return try exchange(Self.values(FormEncoding.decode(String(decoding: request.body, as: UTF8.self))))
            } catch {
                return .failure(StatusError(.badRequest, "\(error)"))
            }
        default:
            let metadata: JSONValue = [
                "issuer": .string(url), "jwks_uri": .string(url + "/keys"),
                "authorization_endpoint": .string(url + "/authorize"), "token_endpoint": .string(url + "/token"),
            ]
            return .document(.init(body: metadata.encoded))
        }
    }

    private static func values(_ pairs: [(name: String, value: String)]) -> [String: String] {
        Dictionary(pairs.map { ($0.name, $0.value) }) { first, _ in first }
    }

    /// Signs every browser in as `ada` at once. The code consists of the challenge and the nonce.
    private func signIn(_ query: [String: String]) -> APIResponse {
        let code = "\(query["code_challenge"] ?? "").\(query["nonce"] ?? "")"
        var document = APIResponse.Document(status: 303, contentType: "text/plain", body: [])
        document.fields = [
            ("location", "\(query["redirect_uri"] ?? "")?code=\(code)&state=\(query["state"] ?? "")")
        ]
        return .document(document)
    }

    private func exchange(_ form: [String: String]) throws -> APIResponse {
        let code = (form["code"] ?? "").split(separator: ".").map(String.init)
        let challenge = Self.encode(Array(SHA256.hash(data: Array((form["code_verifier"] ?? "").utf8))))
        // A client that authenticates with its secret does not name itself in the form.
        guard code.count == 2, code[0] == challenge, form["client_id"] == nil else {
            return .document(.init(status: 400, body: (["error": "invalid_grant"] as JSONValue).encoded))
        }
        let token = try self.token(["sub": "ada", "nonce": .string(code[1])])
        return .document(.init(body: (["id_token": .string(token)] as JSONValue).encoded))
    }

    private var keys: JSONValue {
        let point = Array(key.publicKey.rawRepresentation)
        let (x, y) = (Self.encode(Array(point.prefix(32))), Self.encode(Array(point.suffix(32))))
        return ["keys": [["kty": "EC", "crv": "P-256", "kid": "one", "x": .string(x), "y": .string(y)]]]
    }

    /// Returns an ID token for the client `corbel`, valid for an hour.
    func token(_ claims: [String: JSONValue]) throws -> String {
        var payload: JSONValue = [
            "iss": .string(url), "aud": "corbel", "exp": .integer(SystemClock().now.microseconds / 1_000_000 + 3600),
        ]
        for (name, value) in claims { payload[name] = value }
        let header: JSONValue = ["alg": "ES256", "kid": "one"]
        let signed = Self.encode(header.encoded) + "." + Self.encode(payload.encoded)
        return signed + "." + Self.encode(Array(try key.signature(for: Array(signed.utf8)).rawRepresentation))
    }

    /// Base64 for URLs.
    private static func encode(_ bytes: [UInt8]) -> String {
        Base64.encode(bytes).replacing("+", with: "-").replacing("/", with: "_").replacing("=", with: "")
    }
}
