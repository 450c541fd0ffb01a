import CorbelAPI
import Effects
import EffectsLinux
import PKI
import Synchronization
import TestSupport
import Testing

@testable import CLI
@testable import Kubeconfig

@Suite("Credentials from a plugin")
struct CredentialPluginTests {
    /// A plugin that records how it was called, and prints `credential.json`.
    private static let plugin: JSONValue = [
        "apiVersion": "client.authentication.k8s.io/v1", "interactiveMode": "IfAvailable", "command": "sh",
        "args": ["-c", "echo \"$KUBERNETES_EXEC_INFO $0 $WHO\" >> calls; cat credential.json", "login"],
        "env": [["name": "WHO", "value": "ada"]],
    ]

    /// Runs a command at the hub with the credentials that the plugin returns.
    private func getNamespaces(_ hub: TestHub, _ credentials: JSONValue) async throws -> CommandLineRun {
        let credential: JSONValue = [
            "apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential", "status": credentials,
        ]
        try await hub.write("credential.json", credential.encodedText)
        try await hub.write("kubeconfig", Samples.kubeconfig(server: hub.url, user: ["exec": Self.plugin]))
        return try await hub.corbel("get", "namespaces", "--kubeconfig", "kubeconfig")
    }

    @Test("A command runs the plugin once, and again when the token has expired", arguments: ["2999", "2001"])
    func runsPluginOncePerExpiry(year: String) async throws {
        try await TestHub.run { hub in
            let issued = try await hub.corbel("token", "--data-dir", hub.directory, "-o", "json")
            let token = try #require(try issued.json["token"])
            let run = try await getNamespaces(
                hub, ["token": token, "expirationTimestamp": .string("\(year)-01-01T00:00:00Z")])
            #expect(run.code == 0 && run.results.contains("kube-system"), "\(run)")
            let log = try await LinuxFiles().read("\(hub.directory)/calls", limit: 1 << 16)
            let calls = String(decoding: log, as: UTF8.self).split(separator: "\n").map(String.init)
            let info: JSONValue = [
                "apiVersion": "client.authentication.k8s.io/v1", "kind": "ExecCredential",
                "spec": ["interactive": false],
            ]
            #expect(calls.first == info.encodedText + " login ada")
            #expect((calls.count > 1) == (year == "2001"), "\(calls)")
        }
    }

    @Test("Concurrent requests renew the token once")
    func concurrentRequestsRenewOnce() async throws {
        let expired = Credentials(token: "old", certificate: [], privateKey: [], expiry: Timestamp(seconds: 0))
        let renewed = Credentials(token: "new", certificate: [], privateKey: [])
        let renewals = Mutex(0)
        let server = ScriptedHTTPClient { _ in HTTPResponse(status: 200) }
        let httpClient = AuthorizedHTTPClient(expired, time: SystemClock()) { _ in
            server
        } renewing: {
            renewals.withLock { $0 += 1 }
            // Give the other request time to find the token expired too.
            for _ in 0..<1000 { await Task.yield() }
            return renewed
        }
        async let one = httpClient.send(HTTPRequest("GET", "https://hub"), limit: 0)
        async let other = httpClient.send(HTTPRequest("GET", "https://hub"), limit: 0)
        _ = try await (one, other)
        #expect(renewals.withLock { $0 } == 1)
        #expect(server.calls.map(\.headers) == Array(repeating: [.init("Authorization", "Bearer new")], count: 2))
    }

    @Test("After a 401 response, the next request renews the token")
    func renewsRejectedToken() async throws {
        let server = ScriptedHTTPClient { request in
            HTTPResponse(status: request.headers == [.init("Authorization", "Bearer new")] ? 200 : 401)
        }
        let old = Credentials(token: "old", certificate: [], privateKey: [])
        let httpClient = AuthorizedHTTPClient(old, time: SystemClock()) { _ in
            server
        } renewing: {
            Credentials(token: "new", certificate: [], privateKey: [])
        }
        for status in [401, 200, 200] {
            #expect(try await httpClient.send(HTTPRequest("GET", "https://hub"), limit: 0).status == status)
        }
    }

    @Test("When a certificate has expired, requests use the one that the plugin returns next")
    func usesRenewedCertificate() async throws {
        let expired = Credentials(certificate: [1], privateKey: [1], expiry: Timestamp(seconds: 0))
        let renewed = Credentials(certificate: [2], privateKey: [2])
        let presented = Mutex<[[UInt8]]>([])
        let server = ScriptedHTTPClient { _ in HTTPResponse(status: 200) }
        let httpClient = AuthorizedHTTPClient(expired, time: SystemClock()) { credentials in
            presented.withLock { $0.append(credentials.certificate) }
            return server
        } renewing: {
            renewed
        }
        _ = try await httpClient.send(HTTPRequest("GET", "https://hub"), limit: 0)
        #expect(presented.withLock { $0 } == [[2]])
    }

    @Test("A plugin may return a client certificate, followed by those of its CAs")
    func acceptsCertificateChain() async throws {
        try await TestHub.run { hub in
            func pem(_ name: String) async throws -> String {
                let bytes = try await LinuxFiles().read("\(hub.directory)/pki/\(name)", limit: 1 << 16)
                return String(decoding: bytes, as: UTF8.self)
            }
            let run = try await getNamespaces(
                hub,
                [
                    "clientCertificateData": .string(try await pem("admin.pem") + pem("ca.pem")),
                    "clientKeyData": .string(try await pem("admin.key")),
                ])
            #expect(run.code == 0 && run.results.contains("kube-system"), "\(run)")
            let check = try await hub.corbel("cluster", "check", "--kubeconfig", "kubeconfig")
            #expect(check.results.contains("the kubeconfig has no client certificate"), "\(check)")
        }
    }

    @Test("A certificate is renewed when it expires, even if the plugin names no time or a later one")
    func expiryIsLimitedByCertificate() throws {
        let now = Timestamp(seconds: 1_800_000_000)
        let ca = try CertificateAuthority.selfSigned(commonName: "company", now: now, random: SystemRandom())
        let issued = try ca.issue(.client("ada"), now: now, validity: .seconds(600), random: SystemRandom())
        let end = try CertificateInfo(pem: issued.certificate).validity.notAfter
        let plugin = try CredentialPlugin(json: Self.plugin, of: "company")
        for (time, expected) in [(nil, end), (end + .seconds(60), end), (now, now)] as [(Timestamp?, Timestamp)] {
            var credential: JSONValue = [
                "apiVersion": "client.authentication.k8s.io/v1",
                "status": [
                    "clientCertificateData": .string(issued.certificate.text),
                    "clientKeyData": .string(try issued.privateKey.pem.text),
                ],
            ]
            credential["status", "expirationTimestamp"] = time.map { .string($0.rfc3339) }
            #expect(plugin.credentials(in: credential.encoded)?.expiry == expected)
        }
    }

    @Test(
        "A plugin that cannot be used is reported, with the installHint if it is missing",
        arguments: [
            (
                ["command": "no-such-plugin", "installHint": "see example.com"],
                "\"no-such-plugin\" is not installed\nhint: see example.com"
            ),
            (["command": "./no-such-plugin"], "\"./no-such-plugin\" is not installed"),
            (["args": ["-c", "echo wrong password >&2; exit 1"]], "\"sh\" failed: wrong password"),
            (["args": ["-c", "echo {}"]], "neither a token nor a certificate"),
            (["interactiveMode": "Always"], "this is not a terminal"),
            (["apiVersion": "client.authentication.k8s.io/v1alpha1"], "v1alpha1\"\nhint: name a command"),
            (["command": ""], "the command \"\""),
        ] as [(JSONValue, String)])
    func reportsPluginFailures(changes: JSONValue, message: String) async throws {
        var plugin = Self.plugin
        for field in changes.objectValue ?? [:] { plugin[field.key] = field.value }
        let kubeconfig = Samples.kubeconfig(server: "https://127.0.0.1:1", user: ["exec": plugin])
        try await ScratchDirectory.with { directory in
            try await LinuxFiles().writeDurably(directory + "/kubeconfig", Array(kubeconfig.utf8), mode: 0o600)
            let run = try await CommandLineRun(["get", "namespaces", "--kubeconfig", "kubeconfig"], in: directory)
            #expect(run.code == 1 && run.progress.contains(message), "\(run)")
        }
    }
}
