import APIServer
import CorbelAPI
import Logging
import ResourceClient
import Synchronization
import TestSupport
import Testing

@testable import HostRegistration

/// Allows everything, and counts the requests for EdgeHosts with one verb.
private final class FleetReads: Authorizer {
    private let reads = Mutex(0)
    private let verb: String

    init(_ verb: String) { self.verb = verb }

    var count: Int { reads.withLock { $0 } }

    func allows(_ attributes: RequestAttributes) async -> Bool {
        if attributes.verb == verb, attributes.resource == EdgeHost.definition.groupResource {
            reads.withLock { $0 += 1 }
        }
        return true
    }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
}

/// Allows everything except during a simulated outage of the store.
private final class Outage: Authorizer {
    let isActive = Mutex(false)

    func allows(_ attributes: RequestAttributes) async -> Bool { isActive.withLock { !$0 } }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
}

@Suite("Heartbeats", .timeLimit(.minutes(1)))
struct HeartbeatTests {
    let hub: InMemoryHub
    let identity = HostIdentity(namespace: "default", name: "h")

    init() async throws {
        hub = try await InMemoryHub()
        _ = try await hub.approvedHost("h")
    }

    private func running(_ monitor: HeartbeatMonitor? = nil, _ body: () async throws -> Void) async throws {
        let monitor = monitor ?? hub.monitor
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do {
                    try await monitor.run()
                } catch is CancellationError {
                    return
                }
            }
            await hub.clock.waitForSleeper()
            try await body()
            group.cancelAll()
        }
    }

    private func expectReachable(
        _ status: Condition.Status, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let condition = try await hub.host("h").condition(.reachable)
        #expect(condition?.status == status, sourceLocation: sourceLocation)
    }

    private func revision() async throws -> String { try await hub.host("h").resourceVersion }

    private func sendHeartbeat() async { await hub.monitor.receiveHeartbeat(from: identity) }

    @Test("A heartbeat is written only if it changes something")
    func writesOnlyChanges() async throws {
        try await running {
            try await expectReachable(.unknown)
            await sendHeartbeat()
            try await expectReachable(.isTrue)
            let before = try await revision()
            for _ in 0..<20 {
                await hub.clock.advance(by: .seconds(30))
                await sendHeartbeat()
            }
            let after = try await revision()
            #expect(after == before)
        }
    }

    @Test("A host without heartbeats is marked unreachable once, and reachable again after its next heartbeat")
    func marksUnreachableOnce() async throws {
        try await running {
            await sendHeartbeat()
            for _ in 0..<59 { await hub.clock.advance(by: .seconds(5)) }
            try await expectReachable(.isTrue)
            await hub.clock.advance(by: .seconds(5))
            try await expectReachable(.isFalse)
            let before = try await revision()
            for _ in 0..<10 { await hub.clock.advance(by: .seconds(60)) }
            let after = try await revision()
            #expect(after == before)
            await sendHeartbeat()
            try await expectReachable(.isTrue)
        }
    }

    @Test("A host is soon reachable again if a stale write overwrites its heartbeat's")
    func correctsStaleWrite() async throws {
        try await running {
            await sendHeartbeat()
            var host = try await hub.host("h")
            host.set(Condition(.reachable, .unknown, reason: "Test"), now: hub.clock.now)
            _ = try await hub.client.updateStatus(host, by: "test")
            // The monitor learns of the write with a delay.
            while try await hub.host("h").condition(.reachable)?.status != .isTrue {
                try Task.checkCancellation()
                await hub.clock.advance(by: .seconds(5))
            }
        }
    }

    @Test("An outage of the store does not count towards the heartbeat timeout")
    func excludesStoreOutage() async throws {
        let outage = Outage()
        try await running(InMemoryHub.monitor(hub.client(observedBy: outage), hub.clock)) {
            await hub.clock.advance(by: .seconds(200))
            outage.isActive.withLock { $0 = true }
            await hub.clock.advance(by: .seconds(600))
            outage.isActive.withLock { $0 = false }
            for _ in 0..<2 {
                await hub.clock.advance(by: .seconds(90))
                try await expectReachable(.unknown)
            }
            await hub.clock.advance(by: .seconds(20))
            try await expectReachable(.isFalse)
        }
    }

    @Test("All hosts are listed only once, and later ones are still monitored")
    func listsHostsOnce() async throws {
        let reads = FleetReads("list")
        try await running(InMemoryHub.monitor(hub.client(observedBy: reads), hub.clock)) {
            _ = try await hub.approvedHost("late")
            while try await hub.host("late").condition(.reachable) == nil {
                try Task.checkCancellation()
                await hub.clock.advance(by: .seconds(1))
            }
            for _ in 0..<5 { await hub.clock.advance(by: .seconds(5)) }
            #expect(try await hub.host("late").condition(.reachable)?.status == .unknown)
            #expect(reads.count == 1)
        }
    }

    @Test("The states of many hosts are written at the same time")
    func writesConcurrently() async throws {
        for index in 0..<20 { _ = try await hub.approvedHost("h-\(index)") }
        let writes = ConcurrentRequests("update", waitingFor: 10)
        try await running(InMemoryHub.monitor(hub.client(observedBy: writes), hub.clock)) {
            let hosts = try await hub.client.list(EdgeHost.self)
            #expect(hosts.allSatisfy { $0.condition(.reachable)?.status == .unknown })
        }
        #expect(writes.highest >= 10)
    }

    @Test("A jump of the wall clock makes no host unreachable", arguments: [86_400, -86_400])
    func ignoresWallClockJumps(seconds: Int) async throws {
        try await running {
            await sendHeartbeat()
            hub.clock.jump(by: .seconds(seconds))
            await hub.clock.advance(by: .seconds(5))
            try await expectReachable(.isTrue)
        }
    }

    @Test("After a restart, a host without heartbeats is unknown from the grace period to the timeout")
    func isUnknownAfterRestart() async throws {
        try await running { await sendHeartbeat() }
        hub.clock.pass(.seconds(3600))
        try await running(InMemoryHub.monitor(hub.client, hub.clock)) {
            await hub.clock.advance(by: .seconds(70))
            try await expectReachable(.isTrue)
            await hub.clock.advance(by: .seconds(5))
            try await expectReachable(.unknown)
            await hub.clock.advance(by: .seconds(220))
            try await expectReachable(.unknown)
            await hub.clock.advance(by: .seconds(5))
            try await expectReachable(.isFalse)
        }
    }

    @Test("A host that was unreachable before a restart keeps its condition until its next heartbeat")
    func staysUnreachableAcrossRestart() async throws {
        try await running {
            await sendHeartbeat()
            for _ in 0..<60 { await hub.clock.advance(by: .seconds(5)) }
            try await expectReachable(.isFalse)
        }
        let before = try await hub.host("h").condition(.reachable)
        hub.clock.pass(.seconds(3600))
        try await running(InMemoryHub.monitor(hub.client, hub.clock)) {
            let started = try await hub.host("h").condition(.reachable)
            for _ in 0..<61 { await hub.clock.advance(by: .seconds(5)) }
            let afterTimeout = try await hub.host("h").condition(.reachable)
            #expect(started == before && afterTimeout == before)
        }
        await sendHeartbeat()
        try await expectReachable(.isTrue)
    }

    @Test("A host that reconnects after a restart is neither read nor written")
    func restartsWithoutRequests() async throws {
        try await running { await sendHeartbeat() }
        let before = try await revision()
        let reads = FleetReads("get")
        let monitor = InMemoryHub.monitor(hub.client(observedBy: reads), hub.clock)
        try await running(monitor) {
            for _ in 0..<8 {
                await hub.clock.advance(by: .seconds(50))
                await monitor.receiveHeartbeat(from: identity)
            }
        }
        let after = try await revision()
        #expect(after == before)
        #expect(reads.count == 0)
    }

    @Test("Heartbeats at another hub count, a new leader writes nothing, and only it marks hosts unreachable")
    func sharesHeartbeatsBetweenHubs() async throws {
        let (leader, other) = (sharedMonitor(), sharedMonitor())
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await leader.run() }
            group.addTask { try await other.run() }
            await pass(checks: 1, sleepers: 2)
            await other.receiveHeartbeat(from: identity)
            await pass(checks: 70, sleepers: 2)
            try await expectReachable(.isTrue)
            let before = try await revision()
            group.addTask { try await leader.lead() }
            for _ in 0..<8 {
                await pass(checks: 10, sleepers: 3)
                await other.receiveHeartbeat(from: identity)
            }
            let after = try await revision()
            #expect(after == before)
            await pass(checks: 63, sleepers: 3)
            try await expectReachable(.isFalse)
            let reports = try await hub.client.list(ConfigMap.self, namespace: "kube-system")
            #expect(reports.isEmpty)
            group.cancelAll()
        }
    }

    private func sharedMonitor() -> HeartbeatMonitor {
        HeartbeatMonitor(.init(isShared: true), client: hub.client, time: hub.clock, logger: Logger(label: "test"))
    }

    private func pass(checks: Int, sleepers: Int) async {
        for _ in 0..<checks { await hub.clock.advance(by: .seconds(5), withSleepers: sleepers) }
        #expect(await hub.clock.waitForSleepers(sleepers))
    }

    @Test("A heartbeat without a host's certificate is refused")
    func requiresHostCertificate() async {
        #expect(await hub.post("heartbeat", [:]).status == 401)
        #expect(
            await hub.post("heartbeat", [:], as: UserInfo(name: "admin", groups: ["system:masters"])).status == 401)
    }
}
