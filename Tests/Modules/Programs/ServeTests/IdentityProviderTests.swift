import CorbelAPI
import Effects
import EffectsLinux
import Glibc
import KubeClient
import Networking
import ResourceClient
import TestSupport
import Testing

@Suite("Users of an OpenID Connect provider", .timeLimit(.minutes(4)))
struct IdentityProviderTests {
    /// Sends requests without a client certificate.
    private struct Client {
        let url: String
        let httpClient: TLSHTTPClient

        init(_ server: ServeProcess) async throws {
            url = server.url
            let caBundle = try await LinuxFiles().read(server.dataDirectory + "/pki/ca.pem", limit: 1 << 16)
            httpClient = try TLSHTTPClient(
                ClientIdentity(caBundle: caBundle), connectTimeout: ServeProcess.startTimeout)
        }

        func send(
            _ method: String, _ path: String, token: String = "", cookie: String = "",
            type: String = "application/json", _ body: String = ""
        ) async throws -> HTTPResponse {
            var headers = [HTTPRequest.Header("Content-Type", type)]
            if !token.isEmpty { headers.append(.init("Authorization", "Bearer \(token)")) }
            if !cookie.isEmpty { headers.append(.init("Cookie", cookie)) }
            let request = HTTPRequest(method, url + path, headers: headers, body: Array(body.utf8))
            return try await httpClient.send(request, limit: 1 << 20)
        }
    }

    /// Runs `corbel get secrets` with a token that a plugin provides, as kubelogin does.
    private func getSecrets(_ server: ServeProcess, token: String, in directory: String) async throws -> String {
        let version: JSONValue = "client.authentication.k8s.io/v1"
        let execCredential: JSONValue = [
            "apiVersion": version, "kind": "ExecCredential", "status": ["token": .string(token)],
        ]
        let plugin: JSONValue = [
            "apiVersion": version, "interactiveMode": "IfAvailable", "command": "sh",
            "args": ["-c", "echo Open a browser >&2; echo \"$CREDENTIAL\""],
            "env": [["name": "CREDENTIAL", "value": .string(execCredential.encodedText)]],
        ]
        let hub: JSONValue = [
            "server": .string(server.url), "certificate-authority": .string(server.dataDirectory + "/pki/ca.pem"),
        ]
        let kubeconfig: JSONValue = [
            "kind": "Config", "current-context": "a", "clusters": [["name": "a", "cluster": hub]],
            "contexts": [["name": "a", "context": ["cluster": "a", "user": "a"]]],
            "users": [["name": "a", "user": ["exec": plugin]]],
        ]
        try await LinuxFiles().writeDurably(directory + "/kubeconfig", kubeconfig.encoded, mode: 0o600)
        return try await Corbel.run(["get", "secrets", "--kubeconfig", "kubeconfig"], in: directory).errors
    }

    private static let review = #"{"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"}"#

    @Test("An ID token identifies a user and their groups to the API, the console and the audit log")
    func idTokenAuthenticatesUser() async throws {
        try await ScratchDirectory.with { directory in
            let caFile = directory + "/provider.pem"
            try await IdentityProvider.with(caFile: caFile) { provider in
                let options = [
                    "--oidc-issuer-url", provider.url, "--oidc-client-id", "corbel", "--oidc-groups-claim", "groups",
                    "--oidc-groups-prefix", "oidc:", "--oidc-ca-file", caFile,
                ]
                let name = JSONValue(provider.url + "#ada")
                let ended = try await ServeProcess.run(in: directory + "/data", options: options) { server in
                    let client = try await Client(server)
                    let token = try provider.token(["sub": "ada", "groups": ["team", "system:masters"]])
                    let review = try await client.send(
                        "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", token: token, Self.review)
                    let user = try JSONValue(parsing: review.body)["status", "userInfo"]
                    #expect(user?["username"] == name, "\(String(decoding: review.body, as: UTF8.self))")
                    #expect(user?["groups"] == ["oidc:team", "oidc:system:masters", "system:authenticated"])
                    #expect(try await client.send("GET", "/api/v1/secrets", token: token).status == 403)

                    let errors = try await getSecrets(server, token: token, in: directory)
                    #expect(errors.contains("Open a browser") && errors.contains("\(provider.url)#ada"), "\(errors)")

                    let expired = try provider.token(["sub": "ada", "exp": 1_700_000_000])
                    #expect(try await client.send("GET", "/api/v1/secrets", token: expired).status == 401)

                    let form = "application/x-www-form-urlencoded"
                    let session = try await client.send("POST", "/session", type: form, "token=\(token)")
                    #expect(session.status == 303 && session.header("Set-Cookie")?.contains(token) == true)
                    server.send(SIGTERM)
                }
                #expect(ended.termination == .exited(0), "\(Corbel.CommandOutput(ended).errors)")
                let log = try await LinuxFiles().read(
                    directory + "/data/audit/audit-000000000001.log", limit: 1 << 20)
                let lines = try log.split(separator: UInt8(ascii: "\n")).map { try JSONValue(parsing: $0) }
                #expect(lines.contains { $0["code"] == 403 && $0["user", "name"] == name })
            }
        }
    }

    @Test("Two tenants use one issuer, each with its own client, prefix and teams")
    func tenantsShareAnIssuer() async throws {
        try await ScratchDirectory.with { directory in
            let caFile = directory + "/provider.pem"
            try await IdentityProvider.with(caFile: caFile) { provider in
                // Only the issuer of the options may be on loopback.
                let options = ["--oidc-issuer-url", provider.url, "--oidc-client-id", "hub", "--oidc-ca-file", caFile]
                try await ServeProcess.run(in: directory + "/data", options: options) { server in
                    let (admin, client) = (try await server.client(), try await Client(server))
                    var object = CorbelAPI.IdentityProvider(name: "default")
                    object.issuerURL = provider.url
                    object.groupsClaim = "groups"
                    object.caBundle = String(
                        decoding: try await LinuxFiles().read(caFile, limit: 1 << 16), as: UTF8.self)
                    for name in ["acme", "globex"] {
                        _ = try await admin.create(Tenant(name: name), by: "test")
                        var team = Team(namespace: TenantName(name).systemNamespace, name: "operators")
                        team.providerGroups = ["edge"]
                        _ = try await eventually("the system namespace") { try? await admin.create(team, by: "test") }
                        (object.namespace, object.clientID) = (team.namespace, name)
                        object.redirectURL = "https://hub.example.com/session/oidc/callback/\(name)"
                        _ = try await admin.create(object, by: "test")
                        let token = try provider.token(["sub": "ada", "aud": .string(name), "groups": ["edge"]])
                        let review = try await client.send(
                            "POST", "/apis/authentication.k8s.io/v1/selfsubjectreviews", token: token, Self.review)
                        let user = try JSONValue(parsing: review.body)["status", "userInfo"]
                        let groups = ["oidc:edge", "operators"].map(TenantName(name).groupName)
                        #expect(user?["username"]?.stringValue == "corbel:tenant:\(name):oidc:ada")
                        #expect(user?["groups"]?.stringList == groups + ["system:authenticated"])
                    }
                    // No tenant gets the users of another one, by naming its client or through a second audience.
                    var first = try #require(try await admin.list(CorbelAPI.IdentityProvider.self).first)
                    first.clientID = "globex"
                    let taken = await #expect(throws: StatusError.self) { try await admin.update(first, by: "test") }
                    #expect(taken?.message.contains("spec.clientID") == true)
                    let ambiguous = try provider.token(["sub": "ada", "aud": ["acme", "globex"]])
                    #expect(try await client.send("GET", "/api/v1/secrets", token: ambiguous).status == 401)
                    let token = try provider.token(["sub": "ada", "aud": ["acme", "globex"], "azp": "globex"])
                    let refusal = try await client.send("GET", "/api/v1/secrets", token: token)
                    #expect(String(decoding: refusal.body, as: UTF8.self).contains("corbel:tenant:globex:oidc:ada"))
                    server.send(SIGTERM)
                }
            }
        }
    }

    /// Returns the first cookie that a response sets, as a browser sends it back.
    private func cookie(_ response: HTTPResponse) -> String {
        String((response.header("Set-Cookie") ?? "").prefix { $0 != ";" })
    }

    @Test("A browser signs in at the provider's page, and no credential appears in the log")
    func browserSignsInWithoutLeakingCredentials() async throws {
        try await ScratchDirectory.with { directory in
            let (caFile, secretFile) = (directory + "/provider.pem", directory + "/secret")
            try await LinuxFiles().writeDurably(secretFile, Array("secret\n".utf8), mode: 0o600)
            try await IdentityProvider.with(caFile: caFile) { provider in
                let hub = "https://hub.example.com"
                let options = [
                    "--oidc-issuer-url", provider.url, "--oidc-client-id", "corbel", "--oidc-ca-file", caFile,
                    "--oidc-redirect-url", hub + "/session/oidc/callback",
                    "--oidc-client-secret-file", secretFile, "--log-level", "trace",
                ]
                let ended = try await ServeProcess.run(in: directory + "/data", options: options) { server in
                    let client = try await Client(server)
                    let start = try await client.send("GET", "/session/oidc?to=/hosts")
                    let page = HTTPRequest("GET", try #require(start.header("Location")))
                    let caBundle = try await LinuxFiles().read(caFile, limit: 1 << 16)
                    let signedIn = try await TLSHTTPClient(ClientIdentity(caBundle: caBundle))
                        .send(page, limit: 1 << 16)
                    let callback = try #require(signedIn.header("Location"))
                    #expect(callback.hasPrefix(hub + "/session/oidc/callback?"))
                    let path = String(callback.dropFirst(hub.count))
                    #expect(try await client.send("GET", path).status == 400)

                    let end = try await client.send("GET", path, cookie: cookie(start))
                    #expect(end.status == 303, "\(String(decoding: end.body, as: UTF8.self))")
                    #expect(end.header("Location") == "/hosts")
                    let hosts = try await client.send("GET", "/hosts", cookie: cookie(end))
                    #expect(String(decoding: hosts.body, as: UTF8.self).contains("\(provider.url)#ada"))
                    let admin = try await server.client()
                    for session in try await admin.list(Session.self) { try await admin.delete(session.key) }
                    #expect(try await client.send("GET", "/hosts", cookie: cookie(end)).status == 303)
                    server.send(SIGTERM)
                }
                let output = Corbel.CommandOutput(ended)
                #expect(ended.termination == .exited(0), "\(output.errors)")
                // The prefix of every ID token and session, the sign-in cookie, and a callback URL with its code.
                for credential in ["eyJhbGci", "corbel_session", "corbel-sign-in=", "callback?"] {
                    #expect(!(output.output + output.errors).contains(credential), "\(credential)")
                }
            }
        }
    }
}
