import CorbelAPI
import Effects
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import HostAgent
@testable import SiteServices

@Suite("The site's endpoint", .timeLimit(.minutes(1)))
struct EndpointControllerTests {
    private let site = ScriptedSite(endpoint: "192.0.2.9")
    private let taken = "ip address replace 192.0.2.9/32 dev eth0"
    private let deleted = "ip address delete 192.0.2.9/32 dev eth0"

    /// Runs a holder on a host during `body`.
    private func holding(
        files: [String: String] = [:], failedDeletions: Int = 0, log: RecordedLog = RecordedLog(),
        lacksQuorum: Bool = false, served: @escaping @Sendable () -> [APIEndpoint] = { [] },
        _ body: (TestHost) async throws -> Void
    ) async throws {
        let commands = ScriptedSite.commands(failedDeletions: failedDeletions)
        let host = try TestHost(files: files, commands: commands) { [site] in try await site.response(to: $0) }
        let holder = host.holder(logger: log.logger, lacksQuorum: lacksQuorum, served: served)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await holder.run() }
            try await body(host)
            group.cancelAll()
        }
    }

    private func start(term: Int, on host: TestHost) {
        let client = KubeClient(server: "https://127.0.0.1:6444", httpClient: host.httpClient, registry: .site)
        host.leadership.startTerm(SiteLeadership.Term(number: term, site: client))
    }

    /// Lets time pass until the holder has read the site's endpoint three more times.
    private func passChecks(on host: TestHost) async throws {
        func checks() -> Int { host.httpClient.calls.count { $0.url.contains("/edgeclusters") } }
        let before = checks()
        try await host.passTime { checks() >= before + 3 }
    }

    @Test("The leader holds the address from the start of its term to the end, without any time passing")
    func holdsAddressDuringTerm() async throws {
        try await holding { host in
            await host.time.waitForSleeper()
            #expect(host.addressChanges == [])
            start(term: 1, on: host)
            try await until { host.announcer.announcements == ["192.0.2.9 on eth0"] }
            #expect(host.addressChanges == [taken])
            try await until { host.balancer.listeners == [SocketEndpoint(host: "192.0.2.9", port: 6443)] }
            #expect(host.balancer.attempts.withLock { $0 } == [true])
            host.leadership.endTerm()
            try await until { host.addressChanges == [taken, deleted] }
            #expect(host.balancer.listeners == [])
        }
    }

    @Test("A new leader repeats its announcement, and later adds the address again, since it may have been removed")
    func refreshesAddress() async throws {
        try await holding { host in
            start(term: 1, on: host)
            try await until { site.lease.annotations[EndpointController.termAnnotation] == "1" }
            await host.time.advance(by: .milliseconds(200), withSleepers: 2)
            try await until { host.announcer.announcements.count == 2 }
            try await host.passTime { host.commands.lines.count { $0 == taken } >= 2 }
            #expect(host.announcer.announcements.count >= 10)
        }
    }

    @Test("A port that the API server does not share is left to it, also while it restarts")
    func leavesUnsharedPortToAPIServer() async throws {
        let log = RecordedLog()
        try await holding(log: log) { host in
            host.balancer.isBusy.withLock { $0 = true }
            start(term: 1, on: host)
            try await until { log.messages.contains { $0.contains("--permit-port-sharing") } }
            try await passChecks(on: host)
            #expect(host.balancer.attempts.withLock { $0.count } == 1)
            try await until { host.addressChanges == [taken] }
        }
    }

    @Test("A former leader tries to release the address until it succeeds")
    func retriesRelease() async throws {
        try await holding(files: [HeldAddress.markerPath: "192.0.2.9"], failedDeletions: 1) { host in
            for _ in 0..<3 { await host.time.advance(by: .seconds(1)) }
            #expect(host.commands.lines.count { $0 == deleted } == 2)
        }
    }

    @Test("A former leader that cannot release the address reports that once")
    func logsFailedReleaseOnce() async throws {
        let log = RecordedLog()
        try await holding(files: [HeldAddress.markerPath: "192.0.2.9"], failedDeletions: .max, log: log) { host in
            for _ in 0..<3 { await host.time.advance(by: .seconds(1)) }
            #expect(host.commands.lines.count { $0 == deleted } == 4)
            #expect(log.messages.count == 1)
        }
    }

    @Test("The address stays while the site is unreachable, and moves when the site names another endpoint")
    func keepsAddressWhileSiteIsUnreachable() async throws {
        try await holding { host in
            start(term: 1, on: host)
            try await until { host.addressChanges == [taken] }
            site.isReachable.withLock { $0 = false }
            try await passChecks(on: host)
            #expect(host.addressChanges == [taken])
            site.isReachable.withLock { $0 = true }
            site.endpoint.withLock { $0 = "2001:db8::9" }
            try await host.passTime { host.addressChanges.count == 3 }
            let moved = "ip address replace 2001:db8::9/128 dev eth0 preferred_lft 0"
            #expect(host.addressChanges == [taken, deleted, moved])
        }
    }

    @Test("While the endpoint changes, the leader holds both addresses, and never lets go of one that stays")
    func holdsBothEndpoints() async throws {
        let served = Mutex(["192.0.2.9"])
        let added = "ip address replace 192.0.2.8/32 dev eth0"
        let endpoints: @Sendable () -> [APIEndpoint] = {
            served.withLock { $0 }.map { APIEndpoint(json: ["host": .string($0)]) }
        }
        try await holding(served: endpoints) { host in
            start(term: 1, on: host)
            try await until { host.addressChanges == [taken] }
            served.withLock { $0 = ["192.0.2.8", "192.0.2.9"] }
            try await host.passTime { site.lease.annotations[EndpointController.annotation] == "192.0.2.8,192.0.2.9" }
            #expect(host.addressChanges.contains(added) && !host.addressChanges.contains(deleted))
            served.withLock { $0 = ["192.0.2.8"] }
            try await host.passTime { host.balancer.listeners == [SocketEndpoint(host: "192.0.2.8", port: 6443)] }
            #expect(host.addressChanges.filter { $0.contains("delete") } == [deleted])
        }
    }

    @Test("A former leader releases the address even while a request to the site hangs")
    func releasesWhileSiteHangs() async throws {
        try await holding { host in
            start(term: 1, on: host)
            try await until { site.lease.annotations[EndpointController.annotation] != nil }
            site.hangs.withLock { $0 = true }
            let before = host.httpClient.calls.count
            try await host.passTime { host.httpClient.calls.count > before }
            host.leadership.endTerm()
            try await until { host.addressChanges == [taken, deleted] }
        }
    }

    private func controlPlane(isAlone: Bool) -> [String: String] {
        let known = #"{"endpoints": ["192.0.2.12:6443"], "caBundle": "pem"}"#
        return ["/etc/kubernetes/admin.conf": "", "/var/lib/corbel/site.json": isAlone ? nil : known]
            .compactMapValues { $0 }
    }

    @Test("A host that misses a renewal keeps the address into its next term", arguments: [(true, 120), (false, 30)])
    func keepsAddressBetweenTerms(isAlone: Bool, seconds: Int) async throws {
        try await holding(files: controlPlane(isAlone: isAlone), lacksQuorum: isAlone) { host in
            start(term: 1, on: host)
            try await until { site.lease.annotations[EndpointController.termAnnotation] == "1" }
            let reads = host.httpClient.calls.count
            host.leadership.endTerm()
            try await until { host.httpClient.calls.count > reads }
            await host.time.advance(by: .seconds(seconds), withSleepers: 3)
            #expect(await host.time.waitForSleepers(3))
            start(term: 2, on: host)
            try await until { site.lease.annotations[EndpointController.termAnnotation] == "2" }
            #expect(host.addressChanges == [taken] && host.balancer.attempts.withLock { $0.count } == 1)
        }
    }

    @Test("It releases the address at once without a quorum, and else after a minute", arguments: [true, false])
    func releasesAfterTerm(lacksQuorum: Bool) async throws {
        try await holding(files: controlPlane(isAlone: false), lacksQuorum: lacksQuorum) { host in
            start(term: 1, on: host)
            try await until { site.lease.annotations[EndpointController.termAnnotation] == "1" }
            site.hangs.withLock { $0 = true }
            let end = host.time.uptime
            host.leadership.endTerm()
            if !lacksQuorum { try await host.passTime { host.addressChanges.count == 2 } }
            try await until { host.addressChanges == [taken, deleted] }
            #expect(lacksQuorum || host.time.uptime - end >= .seconds(60))
        }
    }

    @Test("Even the only host releases the address to another, such as that of a restored cluster")
    func yieldsToNeighbour() async throws {
        try await holding(files: controlPlane(isAlone: true)) { host in
            start(term: 1, on: host)
            try await until { host.addressChanges == [taken] }
            host.announcer.neighbours.withLock { $0 = ["192.0.2.9": ["02:99"]] }
            host.leadership.endTerm()
            try await until { host.addressChanges == [taken, deleted] }
        }
    }

    @Test("Three lost leases within 15 minutes are reported")
    func reportsLostLeases() async throws {
        try await holding(files: controlPlane(isAlone: false)) { host in
            let monitor = LeaseMonitor(leadership: host.leadership, directory: host.directory, time: host.time)
            for age in [901, 600, 300, 0] {
                try await monitor.reconcile()
                host.leadership.recordLoss(at: host.time.uptime - .seconds(age))
            }
            await #expect(throws: StatusError.self) { try await monitor.reconcile() }
        }
    }

    @Test("An address that a foreign device uses is not taken until it is free; a former leader does not block it")
    func waitsForForeignDevice() async throws {
        let known = #"{"endpoints": ["192.0.2.12:6443"], "caBundle": "pem"}"#
        try await holding(files: ["/var/lib/corbel/site.json": known]) { host in
            host.announcer.neighbours.withLock { $0 = ["192.0.2.9": ["02:01", "02:12"], "192.0.2.12": ["02:12"]] }
            start(term: 1, on: host)
            try await passChecks(on: host)
            #expect(host.addressChanges == [])
            #expect(host.balancer.listeners == [])
            host.announcer.neighbours.withLock { $0["192.0.2.9"] = ["02:12"] }
            try await host.passTime { host.addressChanges == [taken] }
        }
    }

    @Test("An address that a leader has recorded is taken even if a replaced host still replies to ARP for it")
    func acquiresRecordedAddressWithoutProbe() async throws {
        try await holding { host in
            start(term: 1, on: host)
            try await until { site.lease.annotations[EndpointController.annotation] == "192.0.2.9" }
            host.leadership.endTerm()
            try await until { host.addressChanges == [taken, deleted] }
            host.announcer.neighbours.withLock { $0 = ["192.0.2.9": ["02:99"]] }
            start(term: 2, on: host)
            try await until { host.addressChanges == [taken, deleted, taken] }
        }
    }

    @Test(
        "An endpoint that is a name or the address of one of the site's hosts is never taken",
        arguments: ["api.example", TestHost.address, "192.0.2.12", "2001:DB8:0::12"])
    func ignoresNamesAndHostAddresses(endpoint: String) async throws {
        site.endpoint.withLock { $0 = endpoint }
        let known = #"{"endpoints": ["192.0.2.12:6443", "[2001:db8::12]:6443"], "caBundle": "pem"}"#
        try await holding(files: ["/var/lib/corbel/site.json": known]) { host in
            start(term: 1, on: host)
            try await passChecks(on: host)
            #expect(host.addressChanges == [])
            #expect(host.balancer.listeners == [])
        }
    }

    @Test("An agent that has been cancelled releases the address")
    func releasesOnCancellation() async throws {
        var ended: TestHost?
        try await holding { host in
            start(term: 1, on: host)
            try await until { host.addressChanges == [taken] }
            ended = host
        }
        let host = try #require(ended)
        let agent = Agent(host.configuration, effects: host.effects, logger: host.logger)
        for _ in 0..<2 { await agent.releaseEndpoint() }
        #expect(host.commands.lines.filter { !$0.contains("show") } == [taken, deleted])
    }

    @Test("The only server keeps the address while its agent restarts")
    func keepsAddressAcrossRestart() async throws {
        let files = controlPlane(isAlone: true).merging([HeldAddress.markerPath: "192.0.2.9"]) { $1 }
        try await holding(files: files) { host in
            start(term: 1, on: host)
            try await until { host.addressChanges.contains(taken) }
            await Agent(host.configuration, effects: host.effects, logger: host.logger).releaseEndpoint()
            #expect(host.addressChanges == [taken])
        }
    }

    @Test("An agent that was killed releases its address at the next start")
    func releasesLeftoverAddress() async throws {
        try await holding(files: [HeldAddress.markerPath: "192.0.2.8"]) { host in
            try await until { host.addressChanges == ["ip address delete 192.0.2.8/32 dev eth0"] }
        }
    }
}
