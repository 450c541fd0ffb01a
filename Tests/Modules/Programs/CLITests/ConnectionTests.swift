import ArgumentParser
import CorbelAPI
import Effects
import EffectsLinux
import Networking
import PKI
import Reports
import TestSupport
import Testing

@testable import CLI
@testable import Kubeconfig

@Suite("Kubeconfigs and connections")
struct ConnectionTests {
    static let text = """
        apiVersion: v1
        kind: Config
        current-context: one
        clusters:
        - {name: c, cluster: {server: "https://127.0.0.1:1", certificate-authority-data: YWJj}}
        - {name: slash, cluster: {server: "https://127.0.0.1:1/"}}
        - name: blank
          cluster: {server: "https://127.0.0.1:1", certificate-authority-data: "", certificate-authority: a}
        - {name: open, cluster: {server: "http://127.0.0.1:1"}}
        - {name: blind, cluster: {server: "https://127.0.0.1:1", insecure-skip-tls-verify: true}}
        - {name: tunnel, cluster: {server: "https://[::1]:7443/", tls-server-name: hub.example}}
        - {name: numeric, cluster: {server: "https://127.0.0.1:1", tls-server-name: 192.0.2.7}}
        - {name: proxied, cluster: {server: "https://hub.example", proxy-url: "http://proxy.example:3128"}}
        - {name: nameless, cluster: {server: "https://127.0.0.1:1", proxy-url: "http://proxy.example:3128"}}
        - {name: nameless6, cluster: {server: "https://[::1]:1", proxy-url: "http://proxy.example:3128"}}
        - {name: socks, cluster: {server: "https://127.0.0.1:1", proxy-url: "socks5://ada:secret@127.0.0.1:1080"}}
        contexts:
        - {name: one, context: {cluster: c, user: u, namespace: north}}
        - {name: two, context: {cluster: c, user: files}}
        - {name: slash, context: {cluster: slash, user: u}}
        - {name: broken, context: {cluster: c, user: nobody}}
        - {name: open, context: {cluster: open, user: u}}
        - {name: blind, context: {cluster: blind, user: u}}
        - {name: garbled, context: {cluster: c, user: garbled}}
        - {name: blank, context: {cluster: blank, user: blank, namespace: ""}}
        - {name: tunnel, context: {cluster: tunnel, user: u}}
        - {name: numeric, context: {cluster: numeric, user: u}}
        - {name: proxied, context: {cluster: proxied, user: u}}
        - {name: nameless, context: {cluster: nameless, user: u}}
        - {name: nameless6, context: {cluster: nameless6, user: u}}
        - {name: socks, context: {cluster: socks, user: u}}
        - {name: basic, context: {cluster: c, user: basic}}
        - {name: provider, context: {cluster: c, user: provider}}
        users:
        - {name: u, user: {token: secret}}
        - {name: files, user: {client-certificate: a.pem, client-key: /keys/a.key, username: ada, password: old}}
        - {name: garbled, user: {client-key-data: "***"}}
        - {name: blank, user: {token: "", tokenFile: "", client-certificate: "", client-key-data: "", username: ""}}
        - {name: basic, user: {username: ada, password: secret}}
        - {name: provider, user: {auth-provider: {name: oidc}}}
        """

    @Test("A context has a server, a namespace and credentials, embedded or in files")
    func parsesContexts() throws {
        let file = try KubeconfigFile(parsing: Self.text, from: "kubeconfig")
        let one = try file.context(nil)
        #expect(one.namespace == "north" && one.token == "secret" && one.caBundle == .data(Array("abc".utf8)))
        let two = try file.context("two")
        #expect(two.certificate == .file("a.pem") && two.privateKey == .file("/keys/a.key") && two.namespace == nil)
        #expect(try file.context("slash").server == one.server)
    }

    @Test("An empty field is treated as unset")
    func treatsEmptyFieldsAsUnset() throws {
        let blank = try KubeconfigFile(parsing: Self.text, from: "kubeconfig").context("blank")
        #expect(blank.token == nil && blank.tokenFile == nil && blank.namespace == nil)
        #expect(blank.certificate == .absent && blank.privateKey == .absent && blank.caBundle == .file("a"))
    }

    @Test("A context may have a proxy-url and a tls-server-name")
    func parsesProxyAndServerName() throws {
        let file = try KubeconfigFile(parsing: Self.text, from: "kubeconfig")
        let tunnel = try file.context("tunnel")
        #expect(tunnel.server == "https://hub.example:7443" && tunnel.hosts == ["hub.example": "::1"])
        #expect(tunnel.route == "https://hub.example:7443 at ::1")
        let proxied = try file.context("proxied")
        #expect(proxied.proxy == SocketEndpoint(host: "proxy.example", port: 3128))
        #expect(proxied.route == "https://hub.example through the proxy proxy.example:3128")
    }

    @Test("Of several files, the first that has an entry or a current context wins, as for kubectl")
    func firstFileWinsWhenMerging() throws {
        let first = """
            kind: Config
            current-context: ""
            clusters: [{name: c, cluster: {server: "https://first", certificate-authority: ca.pem}}]
            contexts: [{name: site, context: {cluster: c, user: u}}]
            """
        let second = """
            kind: Config
            current-context: site
            clusters: [{name: c, cluster: {server: "https://second", tls-server-name: hub.example}}]
            contexts: [{name: site, context: {cluster: c, user: u, namespace: north}}]
            users: [{name: u, user: {token: secret}}]
            """
        let texts = [("/empty", ""), ("/1/config", first), ("/2/config", second), ("/3/config", Self.text)]
        let file = KubeconfigFile(merging: try texts.map { try KubeconfigFile(parsing: $0.1, from: $0.0) })
        let site = try file.context(nil)
        #expect(site.name == "site" && site.server == "https://first" && site.hosts.isEmpty && site.namespace == nil)
        #expect(site.token == "secret" && site.clusterFile == "/1/config" && site.userFile == "/2/config")
        #expect(try file.context("two").userFile == "/3/config")
    }

    @Test(
        "The error for an unusable context gives the reason",
        arguments: [
            ("three", "no context \"three\""), ("broken", "\"nobody\", which does not exist"),
            ("open", "must start with https://"),
            ("blind", "sets insecure-skip-tls-verify"),
            ("garbled", "client-key-data of \"garbled\" is not valid base64"),
            ("numeric", "the tls-server-name \"192.0.2.7\", which must be a DNS name"),
            ("nameless", "can verify a server only by a DNS name"), ("nameless6", "only by a DNS name"),
            ("socks", "the proxy-url of the kubeconfig's cluster \"socks\" must be http://host:port"),
            ("basic", "has the field username, which corbel does not support"), ("provider", "the field auth-provider"),
        ])
    func rejectsUnusableContexts(name: String, expected: String) throws {
        let file = try KubeconfigFile(parsing: Self.text, from: "kubeconfig")
        let failure = #expect(throws: UserFacingError.self) { try file.context(name) }
        #expect(failure?.message.contains(expected) == true, "\(failure?.message ?? "")")
        #expect(failure?.text.contains("secret") == false)
    }

    @Test(
        "Connections use the tls-server-name and the proxy-url",
        arguments: [
            (["tls-server-name": "hub.example"], 0, "kube-system"),
            (
                ["tls-server-name": "hub.example", "proxy-url": "http://127.0.0.1:1"], 1,
                "at 127.0.0.1 through the proxy 127.0.0.1:1 cannot be reached"
            ),
        ] as [(JSONValue, Int32, String)])
    func connectsWithServerNameAndProxy(cluster: JSONValue, code: Int32, expected: String) async throws {
        try await TestHub.run(names: ["hub.example"]) { hub in
            let user: JSONValue = ["client-certificate": "pki/admin.pem", "client-key": "pki/admin.key"]
            let text = Samples.kubeconfig(server: hub.url, cluster: cluster, user: user)
            try await hub.write("kubeconfig", text)
            let run = try await hub.corbel("get", "namespaces", "--kubeconfig", "kubeconfig")
            #expect(run.code == code && (run.results + run.progress).contains(expected), "\(run)")
        }
    }

    @Test("The files of $KUBECONFIG are merged, and the paths in each start at its own directory")
    func resolvesPathsPerKubeconfig() async throws {
        try await TestHub.run { hub in
            let user: JSONValue = ["client-certificate": "admin.pem", "client-key": "admin.key"]
            let users: JSONValue = ["kind": "Config", "users": [["name": "company", "user": user]]]
            try await hub.write("pki/users", users.encodedText)
            try await hub.write("kubeconfig", Samples.kubeconfig(server: hub.url, user: ["token": "outdated"]))
            let environment = ["KUBECONFIG": "missing:pki/users:kubeconfig"]
            let run = try await CommandLineRun(["get", "namespaces"], in: hub.directory, environment: environment)
            #expect(run.code == 0 && run.results.contains("kube-system"), "\(run)")
        }
    }

    @Test("tokenFile takes precedence over token")
    func tokenFileTakesPrecedence() async throws {
        try await TestHub.run { hub in
            let issued = try await hub.corbel("token", "--data-dir", hub.directory)
            try await hub.write("token", issued.results)
            let user: JSONValue = ["token": "outdated", "tokenFile": "token"]
            try await hub.write("kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            let run = try await hub.corbel("get", "namespaces", "--kubeconfig", "kubeconfig")
            #expect(run.code == 0 && run.results.contains("kube-system"), "\(run)")
        }
    }

    @Test("With impersonation, only the permissions of the impersonated user apply")
    func impersonationLimitsPermissions() async throws {
        try await TestHub.run { hub in
            var user: JSONValue = ["client-certificate": "pki/admin.pem", "client-key": "pki/admin.key", "as": "ada"]
            try await hub.write("kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            let refused = try await hub.corbel("get", "namespaces", "--kubeconfig", "kubeconfig")
            #expect(refused.code == 1 && refused.progress.contains("User \"ada\" cannot"), "\(refused)")
            user["as-groups"] = ["system:masters"]
            try await hub.write("kubeconfig", Samples.kubeconfig(server: hub.url, user: user))
            let allowed = try await hub.corbel("get", "namespaces", "--kubeconfig", "kubeconfig")
            #expect(allowed.code == 0 && allowed.results.contains("kube-system"), "\(allowed)")
        }
    }

    @Test("Every attribute of an impersonated user has its header, with the names and the encoding of client-go")
    func sendsImpersonationHeaders() throws {
        let json: JSONValue = [
            "as": "ada", "as-groups": ["one", "two"], "as-uid": "7",
            "as-user-extra": ["acme.com/project": ["a", "b"]],
        ]
        let user = try #require(try ImpersonatedUser(json: json, of: "u"))
        let headers = user.headers.map { "\($0.name): \($0.value)" }
        #expect(
            headers == [
                "Impersonate-User: ada", "Impersonate-Group: one", "Impersonate-Group: two", "Impersonate-Uid: 7",
                "Impersonate-Extra-acme.com%2Fproject: a", "Impersonate-Extra-acme.com%2Fproject: b",
            ])
        #expect(try ImpersonatedUser(json: ["token": "secret"], of: "u") == nil)
    }

    @Test(
        "Invalid impersonation settings are rejected",
        arguments: [
            (["as": 7], "as: Invalid value: 7"), (["as": "ada", "as-groups": "one"], "as-groups: Invalid value"),
            (["as-groups": ["one"]], "but not `as`"),
        ] as [(JSONValue, String)])
    func rejectsInvalidImpersonation(json: JSONValue, expected: String) {
        let failure = #expect(throws: UserFacingError.self) { try ImpersonatedUser(json: json, of: "u") }
        #expect(failure?.message.contains(expected) == true, "\(failure?.message ?? "")")
    }

    @Test("The option takes precedence over the variables, and those over the working directory")
    func ordersKubeconfigLocations() {
        func paths(_ option: String?, _ environment: [String: String]) -> [[String]] {
            KubeconfigLocation(option: option, environment: environment).candidates.map(\.paths)
        }
        let both = ["CORBEL_KUBECONFIG": "c", "KUBECONFIG": "k1:k2"]
        #expect(paths("o", both) == [["o"]])
        #expect(paths(nil, both) == [["c"]])
        #expect(paths(nil, ["KUBECONFIG": "k1:k2"]) == [["k1", "k2"]])
        #expect(
            paths(nil, ["HOME": "/home/ada"]) == [
                ["/home/ada/.kube/config"], [KubeconfigLocation.ofService],
            ])
        #expect(paths(nil, ["HOME": "/home/ada", "KUBECONFIG": "k"]) == [["k"]])
        let missing = KubeconfigLocation(option: "o", environment: [:]).missing
        #expect(missing.message == "there is no kubeconfig at o, which is set by --kubeconfig")
    }

    @Test(
        "Each cause of a connection failure has its own message",
        arguments: [
            (.refused, "nothing is listening there"), (.timedOut, "does not respond"),
            (.unknownHost, "its name cannot be resolved"),
            (.untrustedServer, "not from the kubeconfig's CA"),
            (.expiredCertificate, "it has expired"), (.closed, "closed the connection"),
            (.tls("UNKNOWN_CA"), "the TLS handshake failed: UNKNOWN_CA"),
            (.other("something new"), "cannot be reached: something new"),
        ] as [(StatusError.ConnectionFailure, String)])
    func explainsConnectionFailures(cause: StatusError.ConnectionFailure, expected: String) throws {
        var error = StatusError(.serviceUnavailable, "")
        error.connectionFailure = cause
        let failure = try #require(ConnectionDiagnosis.diagnose(error, server: "https://a") as? UserFacingError)
        #expect(failure.message.contains(expected), "\(failure.message)")
        #expect(failure.isAboutConnection && !failure.hint.isEmpty)
    }

    @Test("The transport distinguishes the causes of a connection failure")
    func transportClassifiesFailures() async throws {
        try await TestHub.run { hub in
            func read(_ name: String) async throws -> [UInt8] {
                try await LinuxFiles().read("\(hub.directory)/pki/\(name)", limit: 1 << 20)
            }
            let caBundle = try await read("ca.pem")
            let otherCA = try CertificateAuthority.selfSigned(
                commonName: "Somebody else", now: SystemClock().now, random: SystemRandom())
            let foreign = try otherCA.issue(
                .client("ada"), now: SystemClock().now, validity: .seconds(600), random: SystemRandom())
            let known = ClientIdentity(caBundle: caBundle)
            let refused = ClientIdentity(
                caBundle: caBundle, certificate: foreign.certificate.bytes,
                privateKey: try foreign.privateKey.pem.bytes)
            let cases: [(String, ClientIdentity, Bool, StatusError.ConnectionFailure)] = [
                ("https://127.0.0.1:1", known, true, .refused), ("https://nobody.invalid", known, true, .unknownHost),
                (hub.url, .init(caBundle: otherCA.certificate.bytes), true, .untrustedServer),
                (hub.url, refused, true, .closed), (hub.url, refused, false, .tls("TLSV1_ALERT_UNKNOWN_CA")),
            ]
            for (server, identity, usesHTTP2, expected) in cases {
                let httpClient = try TLSHTTPClient(identity, usesHTTP2: usesHTTP2, retriesConnections: false)
                let error = await #expect(throws: StatusError.self) {
                    try await httpClient.send(HTTPRequest("GET", server + "/version"), limit: 1 << 20)
                }
                #expect(error?.connectionFailure == expected, "\(error?.message ?? "")")
                await httpClient.shutdown()
            }
        }
    }

    @Test("An error from the server itself is not a connection failure")
    func serverErrorIsNotConnectionFailure() {
        let error = StatusError(.serviceUnavailable, "the store is busy")
        let failure = ConnectionDiagnosis.diagnose(error, server: "https://a") as? UserFacingError
        #expect(failure?.message == "the store is busy" && failure?.isAboutConnection == false)
        #expect(
            failure?.hint.contains("corbel cluster check") == true, "the hint is about the server, not the connection")
    }

    @Test("An expired certificate is reported before anything is sent")
    func reportsExpiredCertificate() {
        let now = Timestamp(seconds: 1_000_000)
        let failure = KubeconfigLoader.problem(
            ofCertificateUntil: now - .seconds(7200), context: "one", now: now)
        #expect(failure?.message.contains("expired 120m ago") == true, "\(failure?.message ?? "")")
        #expect(KubeconfigLoader.problem(ofCertificateUntil: now, context: "one", now: now) == nil)
    }

    @Test("A command that still waits when its certificate expires fails, instead of retrying forever")
    func failsWhenCertificateExpiresDuringWait() async throws {
        try await TestHub.run { hub in
            let clock = ManualClock()
            let context = CommandContext(
                environment: [:], directory: hub.directory, files: LinuxFiles(), time: clock,
                random: SystemRandom(), terminal: RecordingTerminal())
            let options = try GlobalOptions.parse(["--kubeconfig", "admin.kubeconfig"])
            let failure = await #expect(throws: UserFacingError.self) {
                try await context.connected(options) { connection in
                    let request = HTTPRequest("GET", connection.server + "/version")
                    _ = try await connection.httpClient.send(request, limit: 1 << 20)
                    clock.jump(by: .seconds(100 * 365 * 86_400))
                    _ = try await connection.httpClient.send(request, limit: 1 << 20)
                }
            }
            #expect(failure?.message.contains("the client certificate of the context") == true)
        }
    }
}
