import Components
import CorbelAPI
import Effects
import HostStateMachine
import PKI
import TestSupport
import Testing

@testable import HostAgent
@testable import HubConnection
@testable import LocalHubs

@Suite struct ClockControllerTests {
    private static let hubTime = ManualClock.start + .seconds(400 * 86_400)
    private static let correction = "date --utc --set=\(hubTime.rfc3339Micro)"
    private let ca: CertificateAuthority
    private let signer = Signer()

    init() throws { ca = try Self.newCA() }

    private static func newCA() throws -> CertificateAuthority {
        try CertificateAuthority.selfSigned(commonName: "hub", now: hubTime, random: CountedRandom())
    }

    /// Returns a host whose clock is more than a year behind its hub's.
    private func host(files: [String: String] = [:], fault: String = "", output: String = "") throws -> TestHost {
        let files = files.merging(["/etc/corbel/hub-ca.pem": ca.certificate.text]) { own, _ in own }
        return try TestHost(files: files, commands: RecordedCommands(.exited(0), output: output)) { request in
            let route = request.url.contains(":\(RelayedHTTPClient.relayPort)/") ? "relay" : "direct route"
            if fault == "no \(route)" { throw StatusError(.serviceUnavailable, "connection refused") }
            let isFresh = fault != "replay" && request.url.contains("nonce=")
            var json = try SignedTime.statement(
                of: fault == "before the CA" ? Self.hubTime - .seconds(3600) : Self.hubTime,
                nonce: isFresh ? String(request.url.suffix(64)) : String(repeating: "1", count: 64),
                ca: fault == "other key" ? Self.newCA() : ca, revisionSigner: signer)
            if fault == "changed time" { json["time"] = .string((Self.hubTime + .seconds(1)).rfc3339) }
            if fault == "unsigned" { json["caSignature"] = nil }
            json["ca"] = .string(ca.certificate.text)
            return HTTPResponse(json)
        }
    }

    /// Runs two rounds, and returns the commands that have set the clock.
    private func corrections(on host: TestHost) async throws -> [String] {
        let keeper = try await ClockController(
            host.configuration, effects: host.effects, hub: host.hub, logger: host.logger)
        for _ in 0..<2 { try await keeper.reconcile() }
        return host.commands.lines.filter { $0.hasPrefix("date") }
    }

    @Test(
        "Only a fresh statement of the trusted CA sets the clock, at a boot and in a pairing",
        arguments: ["", "replay", "other key", "changed time", "unsigned", "before the CA"])
    func verifies(fault: String) async throws {
        #expect(try await corrections(on: host(fault: fault)) == (fault.isEmpty ? [Self.correction] : []))
        let paired = try host(fault: fault)
        let check = ConnectivityCheck(url: "https://hub:7443", site: SiteProperties(), effects: paired.effects)
        let trusted = try? await check.ca(matching: PairingCode(ofKey: ca.info.fingerprint), setsClock: true)
        #expect((trusted != nil) == fault.isEmpty)
        #expect(paired.commands.lines.contains { $0.hasPrefix("date") } == fault.isEmpty)
    }

    @Test("After trying a neighbour, time and keys come by either route", arguments: ["no relay", "no direct route"])
    func usesAnyRoute(fault: String) async throws {
        var files = TestHost.registeredFiles.filter { $0.key.contains("/identity/") }
        files["/var/lib/corbel/identity/revisions.pem"] = try signer.verifier.pem.text
        let host = try host(files: files, fault: fault)
        let link = host.hub
        _ = try await link.register()
        _ = try? await link.openSession(through: "192.0.2.12")
        #expect(try await link.signedTime(effects: host.effects).now(by: host.time) == Self.hubTime)
        await #expect(throws: Never.self) { try await link.followKeyAnnouncements() }
    }

    @Test("A host that trusts only a custom certificate's CA relies on the revision key", arguments: [true, false])
    func usesRevisionKey(isKnown: Bool) async throws {
        let files = [
            "/etc/corbel/hub-ca.pem": try Self.newCA().certificate.text,
            "/var/lib/corbel/identity/revisions.pem": try (isKnown ? signer : Signer()).verifier.pem.text,
        ]
        #expect(try await corrections(on: host(files: files)) == (isKnown ? [Self.correction] : []))
    }

    @Test("The hub signs nothing but a nonce", arguments: ["", "ab", String(repeating: "\n", count: 64)])
    func refuses(nonce: String) {
        #expect(throws: StatusError.self) {
            try SignedTime.statement(of: Self.hubTime, nonce: nonce, ca: ca, revisionSigner: signer)
        }
    }

    @Test("A machine whose own time service is synchronized is left alone")
    func respectsTimeService() async throws {
        let host = try host(output: "yes\n")
        #expect(try await corrections(on: host).isEmpty && host.restarts.names.isEmpty)
    }

    @Test("A lost clock continues from the last known time, and is served only to the cluster, as a last resort")
    func recovers() async throws {
        let host = try host(files: [
            "/usr/lib/systemd/system/corbel-chronyd.service": "", TestHost.adminKubeconfigPath: "",
            "/run/systemd/timesyncd.conf.d/90-corbel.conf": "[Time]\nNTP=time.example\n",
            "/var/lib/corbel/site.json": #"{"endpoints": ["192.0.2.11:6443", "192.0.2.12:6443"], "caBundle": "CA"}"#,
            "/var/lib/corbel/clock.json":
                #"{"time": "\#(Self.hubTime)", "confidence": "established", "clients": ["192.0.2.20"]}"#,
        ])
        #expect(try await corrections(on: host) == [Self.correction])
        let expected = """
            server time.example iburst
            server 192.0.2.12 iburst minpoll 3 maxpoll 6
            local stratum 15 orphan distance 0
            allow 192.0.2.12
            allow 192.0.2.20
            makestep
            """
        #expect(host.files.texts[ChronyConfiguration.path]?.contains(expected) == true)
        #expect(host.restarts.names == [ChronyConfiguration.unit])
    }

    @Test("The response to a heartbeat tells the hub's time", arguments: [("Sep", "09"), ("Oct", "10")])
    func readsDate(month: String, number: String) {
        let (time, header) = (ManualClock(), HTTPRequest.Header("date", "Sun, 06 \(month) 2026 08:49:37 GMT"))
        let hub = HubTime(dateOf: HTTPResponse(status: 204, headers: [header]), uptime: time.uptime)
        time.pass(.seconds(3))
        #expect(hub?.now(by: time).rfc3339 == "2026-\(number)-06T08:49:40Z")
    }
}
