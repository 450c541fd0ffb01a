import APIServer
import CorbelAPI
import Effects
import HubSync
import Logging
import PKI
import ResourceClient
import TestSupport
import Testing

@testable import HostRegistration

@Suite("Sessions at the hub", .timeLimit(.minutes(1)))
struct HostSessionsTests {
    private let key = EdgeHost.key(namespace: "default", name: "h")
    private let hub: InMemoryHub
    private let user: UserInfo

    init() async throws {
        hub = try await InMemoryHub()
        user = try await hub.approvedHost("h", cluster: "shop")
    }

    private var feed: SessionFeed {
        SessionFeed(
            hub.sessions, heartbeatTimeout: .seconds(300), client: hub.client, time: hub.clock,
            logger: Logger(label: "test"))
    }

    private var secret: Secret {
        var secret = Secret(namespace: "default", name: "password")
        secret.labels = [WellKnown.clusterName: "shop"]
        return secret
    }

    @Test("A session starts with the intervals and the host's instructions, and ends when the host disconnects")
    func startsAndEnds() async throws {
        let messages = try await hub.openSession(as: user).messages(2)
        let hello = HubMessage.hello(heartbeatInterval: .seconds(50), reconnectWindow: .seconds(1))
        #expect(messages.first == hello)
        #expect(messages.last?.json["type"] == "host")
        #expect(hub.sessions.count == 0)
    }

    @Test("The hub names the cached responses that differ, and those that the host may not read")
    func resumes() async throws {
        // The first session marks the host as reachable.
        _ = try await hub.openSession(as: user).messages(1)
        let own = try await hub.host("h").resourceVersion
        _ = try await hub.approvedHost("other")
        let foreign = try await hub.host("other").resourceVersion
        let cached = [
            "EdgeHost/h/\(own)", "EdgeHost/h/\(own)", "EdgeHost/other/\(foreign)", "EdgeCluster/shop/", "HostMachine//",
            "HostMachine//7", "Secret//", "Pod/a/1", "",
        ]
        let hello = try await hub.openSession(as: user, cached: cached).messages(1).first
        #expect(hello?.json["outdated"] == [1, 2, 5, 6, 7, 8])
        let changed = try await hub.openSession(as: user, cached: ["EdgeHost/h/1", "HostMachine//7"]).messages(1).first
        #expect(changed?.json["outdated"] == [0, 1])
    }

    @Test("Revoking or deleting an EdgeHost ends its session, and the host gets no other", arguments: [true, false])
    func endsWithAuthorization(isDeleted: Bool) async throws {
        let session = try await hub.openSession(as: user)
        // Cancelled at the end of the test.
        async let _ = feed.run()
        await hub.clock.waitForSleeper()
        if isDeleted {
            try await hub.client.delete(key)
        } else {
            try await hub.change("h") { $0.isRevoked = true }
        }
        _ = try await session.messages()
        let error = await #expect(throws: StatusError.self) { try await hub.openSession(as: user) }
        #expect(error?.reason == (isDeleted ? .unauthorized : .forbidden))
    }

    @Test("A session replaces the previous one, unless it comes with the certificate of a deleted EdgeHost")
    func replacesSession() async throws {
        let first = try await hub.openSession(as: user)
        let second = try await hub.openSession(as: user)
        #expect(try await first.messages().count == 2)
        let predecessor = HostIdentity(namespace: "default", name: "h").user(uid: "deleted")
        await #expect(throws: StatusError.self) { try await hub.openSession(as: predecessor) }
        #expect(!hub.sessions.recordHeartbeat(of: key, as: predecessor))
        hub.sessions.resyncAll()
        #expect(try await second.messages(3).last == .resync)
    }

    @Test("The session of a host that falls behind ends")
    func endsOnOverflow() async throws {
        let session = try await hub.openSession(as: user)
        for _ in 0..<2000 { hub.sessions.resyncAll() }
        #expect(try await session.messages().count < 2000)
    }

    @Test("A session lasts while its heartbeats arrive")
    func endsWhenIdle() async throws {
        let session = try await hub.openSession(as: user)
        let handler = HeartbeatHandler(hub.handler, sessions: hub.sessions, monitor: hub.monitor)
        hub.clock.pass(.seconds(200))
        _ = await handler.handle(APIRequest(method: "POST", path: HubMessage.heartbeatPath, user: user))
        for (seconds, open) in [(299, 1), (1, 0)] {
            hub.clock.pass(.seconds(seconds))
            hub.sessions.endSessions(idleFor: .seconds(300))
            #expect(hub.sessions.count == open)
        }
        _ = try await session.messages()
    }

    @Test("A watch that lags gives a host no outdated instructions")
    func ignoresOlderVersions() async throws {
        let old = try await hub.host("h")
        try await hub.change("h") { $0.labels = ["a": "b"] }
        let new = try await hub.host("h")
        let session = hub.sessions.open(key, as: user, from: Int64(new.resourceVersion) ?? 0)
        for host in [old, new, old] { hub.sessions.update(host) }
        session.end()
        var messages: [HubMessage] = []
        for await message in session.messages { messages.append(message) }
        #expect(messages == [.host(HostInstructions(new))])
    }

    @Test("A write to the store reaches the host")
    func reportsWrites() async throws {
        let session = hub.sessions.open(key, as: user)
        defer { session.end() }
        hub.sessions.update(try await hub.host("h"))
        // Cancelled at the end of the test.
        async let _ = feed.run()
        var messages = session.messages.makeAsyncIterator()
        // The instructions, and a resync after the list of each other kind.
        for _ in HubMessage.reportedKinds { _ = await messages.next() }
        let created = try await hub.client.create(secret, by: "test")
        let message = await messages.next()
        #expect(message == .changed(created.key, resourceVersion: created.resourceVersion))
    }

    @Test("A host that has left a cluster reads everything again, and learns of no more of its changes")
    func leavesCluster() async throws {
        let session = try await hub.openSession(as: user)
        hub.sessions.report(Unstructured(secret), isDeleted: false)
        try await hub.change("h") { $0.consumerCluster = nil }
        hub.sessions.update(try await hub.host("h"))
        hub.sessions.report(Unstructured(secret), isDeleted: true)
        hub.sessions.report(Unstructured(try await hub.host("h")), isDeleted: true)
        let types = try await session.messages().compactMap { $0.json["type"]?.stringValue }
        #expect(types == ["hello", "host", "changed", "resync", "host"])
    }

    @Test("A registration is held until the host is approved, or for fifty seconds", arguments: [true, false])
    func holdsRegistration(isApproved: Bool) async throws {
        _ = try await hub.client.create(EdgeHost(namespace: "default", name: "new"), by: "test")
        async let held = hub.register("new", PrivateKey(), token: nil, ["wait": true])
        await hub.clock.waitForSleeper()
        if isApproved {
            try await hub.change("new") { $0.isApproved = true }
            hub.sessions.update(try await hub.host("new"))
        } else {
            hub.clock.pass(.seconds(50))
        }
        let response = try await held
        #expect(response.status == 202)
    }

    @Test("A registration survives a concurrent write, unless that revokes the host", arguments: [true, false])
    func retriesAfterConflict(isRevoked: Bool) async throws {
        let writer = ConcurrentWriter { [hub] in
            try await hub.change("new") { host in
                host.labels = ["a": "b"]
                host.isRevoked = isRevoked
            }
        }
        var observed = hub
        observed.handler = RegistrationHandler(
            client: hub.client(observedBy: writer), ca: hub.ca, time: hub.clock, random: hub.random,
            monitor: hub.monitor, budget: HostWriteBudget(time: hub.clock), revisionKey: try hub.signer.verifier.pem,
            sessions: hub.sessions, authorizer: hub.hosts, keys: hub.keys)
        let response = try await observed.register("new", PrivateKey(), token: try await hub.token())
        #expect(response.status == (isRevoked ? 409 : 201))
        let host = try await hub.host("new")
        #expect(host.labels == ["a": "b"])
        #expect((host.registrationToken == nil) == isRevoked)
    }
}

/// Allows everything, and writes just before the first write to the status of an EdgeHost.
private struct ConcurrentWriter: Authorizer {
    let done = Signal()
    let write: @Sendable () async throws -> Void

    func allows(_ attributes: RequestAttributes) async -> Bool {
        guard attributes.resource == EdgeHost.definition.groupResource, attributes.subresource == "status", !done.isSent
        else { return true }
        done.send()
        return (try? await write()) != nil
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
}
