import APIServer
import CorbelAPI
import HostRegistration
import Logging
import ResourceClient
import Synchronization
import TestSupport
import Testing

/// Allows everything, and counts how often all EdgeHosts are listed.
private final class FleetReads: Authorizer {
    private let reads = Mutex(0)

    var count: Int { reads.withLock { $0 } }

    func allows(_ attributes: RequestAttributes) async -> Bool {
        if attributes.verb == "list", attributes.resource == EdgeHost.definition.groupResource {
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
    let user: UserInfo

    init() async throws {
        hub = try await InMemoryHub()
        user = try await hub.approvedHost("h")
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

    private func sendHeartbeat() async { #expect(await hub.post("heartbeat", [:], as: user).status == 200) }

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
            // The monitor learns of the write with a delay. Another heartbeat writes nothing.
            while try await hub.host("h").condition(.reachable)?.status != .isTrue {
                try Task.checkCancellation()
                await sendHeartbeat()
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
        let reads = FleetReads()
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

    @Test("After a restart, a host is unknown until its next heartbeat, or until a full timeout has passed")
    func isUnknownAfterRestart() async throws {
        try await running { await sendHeartbeat() }
        hub.clock.pass(.seconds(3600))
        try await running(InMemoryHub.monitor(hub.client, hub.clock)) {
            try await expectReachable(.unknown)
            await hub.clock.advance(by: .seconds(295))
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

    @Test("Heartbeat times are saved once a minute, in several objects so that none fills up")
    func checkpointsInShards() async throws {
        let names = (10..<50).map { "h-\($0)" }
        try await running {
            for name in names {
                let user = try await hub.approvedHost(name)
                #expect(await hub.post("heartbeat", [:], as: user).status == 200)
            }
            let early = try await hub.client.list(ConfigMap.self, namespace: "kube-system")
            #expect(early.isEmpty)
            for _ in 0..<12 { await hub.clock.advance(by: .seconds(5)) }
            let saved = try await hub.client.list(ConfigMap.self, namespace: "kube-system")
            #expect((8...16).contains(saved.count))
            let times = saved.flatMap { Array($0.data) }.sorted { $0.key < $1.key }
            #expect(times.map(\.key) == names.map { "default_" + $0 })
            #expect(times.allSatisfy { $0.value == ManualClock.start.rfc3339 })
        }
    }

    @Test("The saved time of a deleted host is removed, even if the hub was down", arguments: [true, false])
    func prunesDeletedHosts(whileRunning: Bool) async throws {
        func saved() async throws -> [String] {
            try await hub.client.list(ConfigMap.self, namespace: "kube-system").flatMap(\.data.keys)
        }
        func passMinute() async { for _ in 0..<12 { await hub.clock.advance(by: .seconds(5)) } }
        let host = try await hub.host("h").key
        try await running {
            await sendHeartbeat()
            await passMinute()
            #expect(try await saved() == ["default_h"])
            guard whileRunning else { return }
            try await hub.client.delete(host)
            // The monitor learns of the deletion with a delay.
            while try await !saved().isEmpty {
                try Task.checkCancellation()
                await passMinute()
            }
        }
        if whileRunning { return }
        try await hub.client.delete(host)
        try await running(InMemoryHub.monitor(hub.client, hub.clock)) { await passMinute() }
        #expect(try await saved() == [])
    }

    @Test("Of several hubs with one store, one marks hosts unreachable, and heartbeats at the others count")
    func sharesHeartbeatsBetweenHubs() async throws {
        let configuration = HeartbeatMonitor.Configuration(
            timeout: .seconds(300), checkInterval: .seconds(60), isShared: true)
        let monitor = HeartbeatMonitor(
            configuration, client: hub.client, time: hub.clock, logger: Logger(label: "test"))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask {
                do { try await monitor.run() } catch is CancellationError { return }
            }
            for _ in 0..<7 { await hub.clock.advance(by: .seconds(60)) }
            let withoutLeader = try await hub.host("h").condition(.reachable)
            #expect(withoutLeader == nil)
            group.addTask {
                do { try await monitor.lead() } catch is CancellationError { return }
            }
            try await pass(minutes: 10) { minute in try await saveHeartbeatElsewhere("minute \(minute)") }
            try await expectReachable(.isTrue)
            try await pass(minutes: 6) { _ in }
            try await expectReachable(.isFalse)
            group.cancelAll()
        }
    }

    /// Lets time pass while a monitor marks hosts unreachable.
    private func pass(minutes: Int, _ body: (Int) async throws -> Void) async throws {
        for minute in 0..<minutes {
            try await body(minute)
            await hub.clock.advance(by: .seconds(60), withSleepers: 2)
            #expect(await hub.clock.waitForSleepers(2))
        }
    }

    /// Saves a heartbeat as another hub would. Only a change of the time matters, since clocks may differ.
    private func saveHeartbeatElsewhere(_ time: String) async throws {
        let name = "corbel-heartbeats"
        if var known = try await hub.client.find(ConfigMap.self, namespace: "kube-system", name: name) {
            known.data["default_h"] = time
            _ = try await hub.client.update(known, by: "test")
        } else {
            var new = ConfigMap(namespace: "kube-system", name: name)
            new.data = ["default_h": time]
            _ = try await hub.client.create(new, by: "test")
        }
    }

    @Test("A heartbeat without a host's certificate is refused")
    func requiresHostCertificate() async {
        #expect(await hub.post("heartbeat", [:]).status == 401)
        #expect(
            await hub.post("heartbeat", [:], as: UserInfo(name: "admin", groups: ["system:masters"])).status == 401)
    }
}
