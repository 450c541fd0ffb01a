import APIServer
import Components
import CorbelAPI
import Effects
import EffectsLinux
import HostRegistration
import HubSync
import Logging
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import HostStorage
@testable import HubConnection

/// The agent's side of registration, against the hub's.
@Suite("A host's link to its hub", .timeLimit(.minutes(1)))
struct HubLinkTests {
    var hub: InMemoryHub
    let hostClock = ManualClock()

    init() async throws { hub = try await InMemoryHub() }

    @Test(
        "A host reconnects after either clock has jumped, however far, even if its token has expired",
        arguments: [-40, -1, 1, 40], [true, false])
    func reconnectsAfterClockJump(days: Int, isAtHub: Bool) async throws {
        try await linked { connect in
            let clock = isAtHub ? hub.clock : hostClock
            let jump = Duration.seconds(days * 86_400)
            clock.jump(by: jump)
            for _ in 0..<3 { try await connect() }
            #expect(await isReachable())
            clock.jump(by: .zero - jump)
            for _ in 0..<3 { try await connect() }
            #expect(await isReachable())
        }
        #expect(try await hub.client.list(EdgeHost.self).map(\.name) == ["h1"])
    }

    @Test("A host stays reachable while the hub issues no new certificate")
    func staysReachableIfRenewalFails() async throws {
        try await linked(refusing: ["renew"]) { connect in
            // In the last third of the certificate's thirty days.
            hostClock.jump(by: .seconds(25 * 86_400))
            try await connect()
            #expect(await isReachable())
        }
    }

    @Test("A revoked host cannot reconnect")
    func revokedHostCannotReconnect() async throws {
        try await linked { connect in
            try await hub.change("h1", in: "other") { $0.json["spec", "revoked"] = true }
            hub.clock.jump(by: .seconds(40 * 86_400))
            for _ in 0..<3 { try await connect() }
            #expect(await !isReachable())
        }
    }

    @Test("A host registers again if the hub has lost its EdgeHost, and is reachable again once approved")
    func registersAgainAfterDeletion() async throws {
        try await linked { connect in
            try await hub.client.delete(EdgeHost.key(namespace: "other", name: "h1"))
            for _ in 0..<3 { try await connect() }
            var host = try await hub.host("h1", in: "other")
            #expect(await !isReachable())
            #expect(host.state == .unapproved)
            host.isApproved = true
            _ = try await hub.client.update(host, by: "test")
            for _ in 0..<3 { try await connect() }
            #expect(await isReachable())
        }
    }

    @Test("A host that registered with an older hub learns the revision key when it renews its certificate")
    func learnsRevisionKey() async throws {
        try await ScratchDirectory.with { directory in
            let store = HostIdentityStore(directory: directory, files: LinuxFiles())
            try await linked(in: directory, refusing: []) { connect in
                #expect(try await store.revisionKey() == hub.signer.verifier)
                try await store.files.remove(store.revisionKeyPath)
                // In the last third of the certificate's thirty days.
                hostClock.jump(by: .seconds(25 * 86_400))
                try await connect()
                #expect(try await store.revisionKey() == hub.signer.verifier)
            }
        }
    }

    @Test("A host never replaces the revision key that it knows, and still gets its certificates")
    func keepsRevisionKey() async throws {
        try await ScratchDirectory.with { directory in
            let store = HostIdentityStore(directory: directory, files: LinuxFiles())
            _ = try await store.key(logger: Logger(label: "test"))
            let known = try Signer().verifier
            try await store.save(revisionKey: known)
            try await linked(in: directory, refusing: []) { connect in
                let first = try await store.registration()
                hostClock.jump(by: .seconds(25 * 86_400))
                try await connect()
                #expect(try await store.registration() != first)
            }
            // As after a restart.
            let link = try link(in: directory)
            _ = try await link.register()
            #expect(await link.revisionKey == known)
        }
    }

    @Test("A host whose revision key is damaged accepts no revisions, and still gets its certificates")
    func survivesDamagedRevisionKey() async throws {
        try await ScratchDirectory.with { directory in
            let store = HostIdentityStore(directory: directory, files: LinuxFiles())
            try await linked(in: directory, refusing: []) { connect in
                let first = try await store.registration()
                try await store.files.writeDurably(store.revisionKeyPath, Array("damaged".utf8), mode: 0o644)
                hostClock.jump(by: .seconds(25 * 86_400))
                try await connect()
                #expect(try await store.registration() != first)
            }
            // As after a restart.
            let link = try link(in: directory)
            _ = try await link.register()
            let key = try #require(await link.revisionKey)
            #expect(try key != hub.signer.verifier)
        }
    }

    @Test(
        "A host whose registration or certificate is damaged continues without the hub, which replaces it later",
        arguments: [
            ("registration.json", ""), ("registration.json", #"{"namespace": "oth"#), ("host.pem", ""),
            ("host.pem", "-----BEGIN CERTIFICATE-----\nMIIB"),
        ])
    func recoversDamagedIdentity(file: String, content: String) async throws {
        try await ScratchDirectory.with { directory in
            try await linked(in: directory, refusing: []) { _ in }
            let store = HostIdentityStore(directory: directory, files: LinuxFiles())
            try await store.files.writeDurably("\(directory)/identity/\(file)", Array(content.utf8), mode: 0o600)
            let known = try await link(in: directory, refusing: ["hosts", "renew"]).register()
            #expect(known.namespace == "other" && known.name == "h1")
            #expect(store.damagedFiles(of: known) == ["\(directory)/identity/\(file)"])
            try await linked(in: directory, refusing: []) { connect in
                for _ in 0..<3 { try await connect() }
                #expect(await isReachable())
                let restored = try #require(try await store.registration())
                #expect(store.damagedFiles(of: restored) == [])
            }
        }
    }

    @Test("A host registers with a hub whose revision key is of an unknown kind")
    mutating func acceptsUnknownRevisionKeyType() async throws {
        hub.handler = RegistrationHandler(
            client: hub.client, ca: hub.ca, time: hub.clock, random: hub.random,
            monitor: hub.monitor, budget: HostWriteBudget(time: hub.clock), revisionKey: PEM(text: "new"),
            sessions: hub.sessions, authorizer: hub.hosts, keys: hub.keys)
        try await linked { _ in }
    }

    @Test("A host receives a user's request through its session, and the user gets the response")
    func deliversRequestAndResponse() async throws {
        try await ScratchDirectory.with { directory in
            try await linked(in: directory, refusing: []) { _ in }
            let key = try await hub.host("h1", in: "other").key
            let request = HostRequest.logs(of: .seconds(60), id: "1", expires: hub.clock.now + .seconds(600))
            _ = try await hub.client.amend(key, by: "test") { _ in request.patch }
            let link = try link(in: directory)
            _ = try await link.register()
            let session = HubSession(
                of: key, hub: link, time: hostClock, random: hub.random, logger: Logger(label: "test"))
            // Cancelled at the end of the test.
            async let _ = session.run()
            await link.session.wait { $0.instructions != nil }
            let received = link.session.value.instructions?.requests?["logs"]
            #expect(received?["id"] == "1" && received?["sinceSeconds"] == 60)
            try await link.respond(with: "a line", to: "1")
            #expect(try await hub.host("h1", in: "other").request(.logs)?.response == "")
        }
    }

    private static let interval = Duration.seconds(30)

    /// Whether the last attempt has opened a session. The hub's time passes between two attempts.
    private func isReachable() async -> Bool {
        hub.monitor.age(of: HostIdentity(namespace: "other", name: "h1")) == .zero
    }

    /// Runs `body` with a registered host that tries to open a session with each call of `connect`.
    private func linked(
        refusing paths: Set<String> = [], _ body: (_ connect: () async throws -> Void) async throws -> Void
    ) async throws {
        try await ScratchDirectory.with { try await linked(in: $0, refusing: paths, body) }
    }

    private func linked(
        in directory: String, refusing paths: Set<String>,
        _ body: (_ connect: () async throws -> Void) async throws -> Void
    ) async throws {
        let files = LinuxFiles()
        let token = try await hub.token(in: "other")
        try await files.writeDurably(directory + "/token", Array(token.utf8), mode: 0o600)
        try await files.writeDurably(directory + "/ca.pem", hub.ca.certificate.bytes, mode: 0o600)
        let link = try link(in: directory, refusing: paths)
        _ = try await link.register()
        #expect(try await !files.exists(directory + "/token"), "a stolen host has no token")
        try await body {
            hub.clock.pass(Self.interval)
            hostClock.pass(Self.interval)
            do {
                _ = try await link.openSession(through: nil)
            } catch let error as StatusError {
                await link.record(error)
            }
        }
    }

    private func link(in directory: String, refusing paths: Set<String> = []) throws -> HubLink {
        HubLink(
            try configuration(directory), files: LinuxFiles(), time: hostClock,
            httpClient: { [hub] in HandlerHTTPClient(hub: hub, identity: $0, refuses: paths) },
            logger: Logger(label: "test") { _ in SwiftLogNoOpLogHandler() })
    }

    private func configuration(_ directory: String) throws -> AgentConfiguration {
        try AgentConfiguration(json: [
            "name": "h1", "address": "192.0.2.1", "dataDirectory": .string(directory),
            "hub": ["url": "https://hub", "caFile": .string(directory + "/ca.pem")],
            "tokenFile": .string(directory + "/token"),
        ])
    }
}

/// Passes calls to a hub's handler, and checks certificates by the hub's clock, as its transport does.
private struct HandlerHTTPClient: HTTPClient {
    let hub: InMemoryHub
    let identity: ClientIdentity
    let refuses: Set<String>

    func send(_ call: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        let path = String(call.url.dropFirst("https://hub/registration/v1alpha1/".count))
        if refuses.contains(path) { throw StatusError(.serviceUnavailable, "not today") }
        let response = await hub.post(path, bytes: call.body, as: try user(), method: call.method)
        return HTTPResponse(status: response.status, body: response.json.encoded)
    }

    func open(_ call: HTTPRequest) async throws -> HTTPStream {
        let first = try await hub.openSession(as: try user()).messages(2)
        let (body, continuation) = AsyncThrowingStream<[UInt8], any Error>.makeStream()
        for message in first { continuation.yield(message.line) }
        return HTTPStream(status: 200, body: body)
    }

    private func user() throws -> UserInfo {
        if identity.certificate.isEmpty { return .anonymous }
        let info = try CertificateInfo(pem: PEM(bytes: identity.certificate))
        if let rejection = info.rejection(
            by: hub.ca.info, for: .clientAuthentication, at: hub.clock.now)
        {
            throw StatusError(.unauthorized, "\(rejection)")
        }
        return UserInfo(name: info.subject.commonName, groups: info.subject.organizations)
    }
}
