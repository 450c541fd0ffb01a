import CorbelAPI
import Effects
import HostStorage
import Logging
import PKI
import Synchronization
import TestSupport
import Testing

@testable import HubConnection
@testable import SiteServices

@Suite("Link to the hub", .timeLimit(.minutes(1)))
struct HubLinkTests {
    @Test("Connections to the hub use its proxy, and those to the site's servers do not")
    func usesProxyOnlyForHub() async throws {
        let files = TestHost.registeredFiles.merging(["/etc/kubernetes/pki/ca.crt": "CA"]) { $1 }
        let host = try TestHost(files: files)
        let proxies = Mutex<[String?]>([])
        var effects = host.effects
        effects.httpClient = { [httpClient = host.httpClient] identity in
            proxies.withLock { $0.append(identity.proxy.map { "\(identity.proxyCredentials ?? "")@\($0)" }) }
            return httpClient
        }
        let proxy = "ada:a b@proxy.example:3128"
        let configuration = host.configuration
        let hub = HubLink(configuration, effects: effects, logger: host.logger)
        try await hub.use(SiteProperties(json: ["proxy": ["httpProxy": "http://ada:a%20b@proxy.example:3128"]]))
        _ = try await hub.register()
        #expect(proxies.withLock { $0 } == [proxy])
        let balancer = SocketEndpoint(host: "127.0.0.1", port: configuration.balancerPort)
        let site = SiteAccess(
            effects: effects, directory: host.directory, hub: hub, balancer: balancer, project: "default")
        #expect(try await site.host() != nil)
        #expect(proxies.withLock { $0 } == [proxy, nil])
    }

    /// Issues a certificate for the host that is valid for a day.
    private static func certificate(from start: Timestamp) throws -> String {
        let random = CountedRandom()
        let ca = try CertificateAuthority.selfSigned(commonName: "hub", now: start, random: random)
        let profile = CertificateProfile.client("host-1", organizations: [])
        return try ca.issue(profile, now: start, validity: .seconds(86_400), random: random).certificate.text
    }

    /// Creates a registered host whose certificate is due for renewal, and its link.
    private func hostWithOldCertificate(
        _ responses: @escaping @Sendable (HTTPRequest) -> HTTPResponse
    ) async throws -> (TestHost, HubLink) {
        var files = TestHost.registeredFiles
        files["/var/lib/corbel/identity/host.pem"] = try Self.certificate(from: ManualClock.start)
        let host = try TestHost(files: files, responses: responses)
        let link = host.hub
        _ = try await link.register()
        host.time.jump(by: .seconds(80_000))
        return (host, link)
    }

    @Test("A host that cannot renew its certificate because of its disk still opens a session")
    func opensSessionWithFailingDisk() async throws {
        let (host, link) = try await hostWithOldCertificate { _ in HTTPResponse([:]) }
        host.files.damage("/var/lib/corbel/identity/host.key", at: 0)
        _ = try await link.openSession(through: nil)
        #expect(host.httpClient.calls.map(\.url) == ["https://hub.example:7443/registration/v1alpha1/session"])
    }

    @Test("A host with a full disk renews its certificate once, and saves it as soon as there is room")
    func renewsOnceWithFullDisk() async throws {
        let renewed = try Self.certificate(from: ManualClock.start + .seconds(80_000))
        let response: JSONValue = [
            "namespace": "default", "name": "host-1", "certificate": .string(renewed), "caBundle": "hosts",
        ]
        let (host, link) = try await hostWithOldCertificate { _ in HTTPResponse(response) }
        host.files.isFull = true
        _ = try await link.openSession(through: nil)
        host.files.isFull = false
        try await link.maintainCertificate()
        #expect(host.files.texts["/var/lib/corbel/identity/host.pem"] == renewed)
        #expect(host.httpClient.calls.map { $0.url.split(separator: "/").last } == ["renew", "session"])
    }

    @Test("A host whose certificate is damaged registers again without one")
    func damagedCertificate() async throws {
        let files = TestHost.registeredFiles.merging(["/var/lib/corbel/identity/host.pem": "-----BEGIN"]) { $1 }
        let host = try TestHost(files: files) { _ in
            HTTPResponse(StatusError(.unauthorized, "a certificate is required").json, status: 401)
        }
        let link = host.hub
        _ = try await link.register()
        let session = host.session(of: link)
        // Cancelled at the end of the test.
        async let _ = session.run()
        await host.time.advance(by: .seconds(1))
        let request = try #require(host.httpClient.calls.first { $0.url.hasSuffix("/hosts") })
        #expect(try JSONValue(parsing: request.body)["certificate"] == nil)
    }

    @Test("A host retries its registration after an error page from a proxy")
    func retriesRegistrationAfterProxyError() async throws {
        let host = try TestHost(files: ["/etc/corbel/hub-ca.pem": "CA"]) { _ in
            HTTPResponse(status: 502, body: Array("<html>Bad Gateway</html>".utf8))
        }
        let link = host.hub
        // Cancelled at the end of the test.
        async let _ = link.register()
        #expect(await host.time.waitForSleepers(1))
    }

    @Test(
        "A failed registration reports the host's time only if a certificate was rejected",
        arguments: [
            (.untrustedServer, true), (.expiredCertificate, true), (.refused, false),
        ] as [(StatusError.ConnectionFailure, Bool)])
    func reportsTime(failure: StatusError.ConnectionFailure, isReported: Bool) async throws {
        let host = try TestHost(files: ["/etc/corbel/hub-ca.pem": "CA"]) { _ in
            var error = StatusError(.serviceUnavailable, "the hub cannot be reached")
            error.connectionFailure = failure
            throw error
        }
        let log = RecordedLog()
        let link = HubLink(host.configuration, effects: host.effects, logger: Logger(label: "test") { _ in log })
        // Cancelled at the end of the test.
        async let _ = link.register()
        await host.time.waitForSleeper()
        let message = try #require(log.messages.first)
        #expect(message.hasPrefix("cannot register error=the hub cannot be reached"))
        #expect(message.contains("\(ManualClock.start)") == isReported)
    }
}
