import APIMachinery
import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import Networking
import PKI
import ResourceClient
import TestSupport
import Testing

/// Invalid requests by hosts, sent over the network to the real program.
@Suite("Invalid registrations", .timeLimit(.minutes(4)))
struct RegistrationInputTests {
    @Test("A token that is expired, revoked, used up or unknown is refused with the reason, and nothing is written")
    func rejectsInvalidTokens() async throws {
        try await withServer { hub in
            let expired = try await hub.token()
            try await hub.patchToken(["expires": "2020-01-01T00:00:00Z"], of: expired)
            let revoked = try await hub.token()
            try await hub.patchToken(["revoked": true], of: revoked)
            let single = try await hub.token("--max-uses", "1")
            #expect(try await hub.register("first", PrivateKey(), token: single).status == 201)
            let cases = [
                (expired, "expired at 2020-01-01T00:00:00Z"), (revoked, "was revoked"), (single, "may register only 1"),
                ("abcdef.0123456789abcdef", "is unknown"), ("", "is unknown"),
            ]
            for (token, part) in cases {
                let response = try await hub.register("second", PrivateKey(), token: token)
                #expect(response.status == 401)
                #expect(response.message.contains(part), "\(response.message)")
            }
            #expect(try await hub.server.client().list(EdgeHost.self).map(\.name) == ["first"])
        }
    }

    @Test("A registration under the name of another host is refused, and does not affect that host")
    func rejectsNameOfOtherHost() async throws {
        try await withServer { hub in
            let token = try await hub.token()
            let key = PrivateKey()
            let certificate = try await hub.register("h1", key, token: token).certificate
            #expect(try await hub.register("h1", PrivateKey(), token: token).status == 409)
            // Without a token, the response does not reveal that the host exists.
            #expect(try await hub.register("h1", PrivateKey(), token: nil).status == 401)
            let other = PrivateKey()
            let otherCertificate = try await hub.register("h2", other, token: token).certificate
            // A certificate does not turn its host into another one, whatever name the request contains.
            let forged = try SigningRequest(CertificateSubject(commonName: "corbel:host:default:h1"), key: other)
            let renewed = try await hub.post(
                "renew", ["name": "h1", "signingRequest": .string(forged.pem.text)], as: (otherCertificate, other))
            #expect(try CertificateInfo(pem: renewed.certificate).subject.commonName == "corbel:host:default:h2")
            let otherClient = try await hub.client(otherCertificate, other)
            #expect(try await otherClient.find(EdgeHost.self, namespace: "default", name: "h2") != nil)
            let refused = await #expect(throws: StatusError.self) {
                try await otherClient.get(EdgeHost.key(namespace: "default", name: "h1"))
            }
            #expect(refused?.reason == .forbidden || refused?.reason == .notFound)
            #expect(try await hub.post("heartbeat", [:], as: (certificate, key)).status == 204)
        }
    }

    @Test("A malformed request is refused with the reason")
    func rejectsMalformedRequests() async throws {
        try await withServer { hub in
            let cases: [([UInt8], Int, String)] = [
                (Array("{\"name\": ".utf8), 400, "not a JSON document"), (Array("[]".utf8), 400, "signingRequest"),
                (Array(repeating: 0x20, count: 70_000), 413, "65536 bytes"),
                (Array(repeating: 0x20, count: 4 << 20), 413, ""),
            ]
            for (body, status, part) in cases {
                let response = try await hub.post("hosts", bytes: body)
                #expect(response.status == status && response.message.contains(part), "\(response)")
            }
        }
    }

    private func withServer(_ body: @escaping @Sendable (ServingHub) async throws -> Void) async throws {
        try await ScratchDirectory.with { directory in
            let ended = try await ServeProcess.run(in: directory + "/data") { server in
                try await body(ServingHub(directory: directory, server: server))
                server.send(SIGTERM)
            }
            #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
        }
    }
}

/// A hub as seen by the hosts that register.
struct ServingHub: Sendable {
    struct Response: Sendable {
        var status: Int
        var json: JSONValue

        var message: String { json["message"]?.stringValue ?? "" }
        var certificate: PEM { PEM(text: json["certificate"]?.stringValue ?? "") }
    }

    let directory: String
    let server: ServeProcess

    /// Returns the secret of a new token, which `corbel token create` makes.
    func token(_ options: String...) async throws -> String {
        let kubeconfig = ["--kubeconfig", server.dataDirectory + "/admin.kubeconfig"]
        let result = try await Corbel.run(["token", "create"] + options + kubeconfig, in: directory)
        #expect(result.termination == .exited(0), "\(result.errors)")
        return String(result.output.prefix { !$0.isWhitespace })
    }

    func patchToken(_ spec: JSONValue, of secret: String) async throws {
        let name = String(secret.prefix { $0 != "." })
        _ = try await server.client().patch(
            RegistrationToken.key(namespace: "default", name: name), .merge, ["spec": spec], subresource: nil,
            WriteOptions(fieldManager: "test"))
    }

    func register(_ name: String, _ key: PrivateKey, token: String?) async throws -> Response {
        let request = try SigningRequest(CertificateSubject(commonName: name), key: key)
        var body: JSONValue = ["name": .string(name), "signingRequest": .string(request.pem.text)]
        body["token"] = token.map { .string($0) }
        return try await post("hosts", body)
    }

    func post(_ path: String, _ body: JSONValue, as host: (PEM, PrivateKey)? = nil) async throws -> Response {
        try await post(path, bytes: body.encoded, as: host)
    }

    func post(_ path: String, bytes: [UInt8], as host: (PEM, PrivateKey)? = nil) async throws -> Response {
        let headers = [HTTPRequest.Header("Content-Type", "application/json")]
        let request = HTTPRequest(
            "POST", "\(server.url)/registration/v1alpha1/\(path)", headers: headers, body: bytes)
        let response = try await httpClient(host).send(request, limit: 1 << 20)
        if response.status == 204 { return Response(status: 204, json: .null) }
        return Response(status: response.status, json: try JSONValue(parsing: response.body))
    }

    func client(_ certificate: PEM, _ key: PrivateKey) async throws -> KubeClient {
        KubeClient(server: server.url, httpClient: try await httpClient((certificate, key)), registry: .hub)
    }

    private func httpClient(_ host: (certificate: PEM, key: PrivateKey)?) async throws -> TLSHTTPClient {
        let identity = ClientIdentity(
            caBundle: try await LinuxFiles().read(server.dataDirectory + "/pki/ca.pem", limit: 1 << 16),
            certificate: host?.certificate.bytes ?? [], privateKey: try host?.key.pem.bytes ?? [])
        return try TLSHTTPClient(identity, connectTimeout: ServeProcess.startTimeout)
    }
}
