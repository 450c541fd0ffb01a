import ControlLoop
import ControllerRuntime
import CorbelAPI
import Effects
import ResourceClient
import Synchronization
import TestSupport
import Testing

@Suite("Leader election", .timeLimit(.minutes(1)))
struct LeaderElectorTests {
    private static let lease = Lease.key(namespace: "default", name: "leader")

    /// Time in which the elector's pauses and its waits for a response pass separately, as a test controls them.
    private struct ElectionTime: TimeSource {
        let pauses = ManualClock()
        let timeouts = ManualClock()

        var now: Timestamp { pauses.now }
        var uptime: Duration { pauses.uptime }

        func sleep(for duration: Duration) async throws {
            // A pause is the retry period plus at most a fifth of it.
            try await (duration < .seconds(3) ? pauses : timeouts).sleep(for: duration)
        }
    }

    /// The time of a suspended host. Only the clock that counts suspension advances.
    private struct SleepingHost: TimeSource {
        let countingSuspension: any TimeSource
        private let awake = ManualClock()

        init(_ time: ElectionTime) { countingSuspension = time }

        var now: Timestamp { awake.now }
        var uptime: Duration { awake.uptime }
        func sleep(for duration: Duration) async throws { try await awake.sleep(for: duration) }
    }

    private let time = ElectionTime()
    /// The start and the end of each term, in order.
    private let history = History()

    private final class History: Sendable {
        private let lines = Mutex<[String]>([])

        var recorded: [String] { lines.withLock { $0 } }
        func record(_ line: String) { lines.withLock { $0.append(line) } }
    }

    private func elector(
        _ client: any ResourceClient, as identity: String = "one", on host: (any TimeSource)? = nil
    ) -> LeaderElector {
        LeaderElector(
            .init(identity: identity, lease: Self.lease), client: client, time: host ?? time, random: CountedRandom(),
            logger: quiet)
    }

    /// Leads until it is cancelled.
    private func lead(_ transitions: Int) async {
        history.record("starts \(transitions)")
        for await _ in AsyncStream<Never>.makeStream().stream {}
        history.record("ends \(transitions)")
    }

    /// Lets time pass, no faster than the elector can follow, until these lines have been recorded.
    private func until(_ lines: [String]) async throws {
        while history.recorded != lines {
            try Task.checkCancellation()
            await time.pauses.advance(by: .seconds(1), withSleepers: 1)
        }
    }

    @Test("The holder of the lease leads until it is cancelled")
    func leadsUntilCancelled() async throws {
        let client = try await FaultyClient(time: time.pauses)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let elector = elector(client)
            group.addTask { try await elector.run { await lead($0) } }
            try await until(["starts 0"])
            let held = try await client.find(Lease.self, namespace: "default", name: "leader")
            #expect(held?.spec["holderIdentity"] == "one")
            group.cancelAll()
        }
        #expect(history.recorded == ["starts 0", "ends 0"])
    }

    @Test("A leader that is signalled to stop releases the lease once its work has ended")
    func releasesAfterWorkEnds() async throws {
        let client = try await FaultyClient(time: time.pauses)
        @Sendable func holder() async throws -> String? {
            try await client.find(Lease.self, namespace: "default", name: "leader")?.holder
        }
        let ending = Signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            let (one, two) = (elector(client), elector(client, as: "two"))
            group.addTask {
                try await one.run(until: ending) { transitions in
                    await lead(transitions)
                    history.record("the lease is still held by \(try await holder() ?? "no one")")
                }
            }
            try await until(["starts 0"])
            ending.send()
            try await group.next()
            #expect(try await holder() == "")
            let lines = ["starts 0", "ends 0", "the lease is still held by one"]
            #expect(history.recorded == lines)
            group.addTask { try await two.run { await lead($0) } }
            try await until(lines + ["starts 1"])
            group.cancelAll()
        }
    }

    @Test("A candidate acquires a released lease without any time passing")
    func acquiresReleasedLeaseAtOnce() async throws {
        let client = try await FaultyClient(time: time.pauses)
        let ending = Signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            let (one, two) = (elector(client), elector(client, as: "two"))
            group.addTask { try await one.run(until: ending) { await lead($0) } }
            try await TestSupport.until { history.recorded == ["starts 0"] }
            group.addTask { try await two.run { await lead($0) } }
            try #require(await time.pauses.waitForSleepers(2))
            ending.send()
            try await TestSupport.until { history.recorded == ["starts 0", "ends 0", "starts 1"] }
            group.cancelAll()
        }
    }

    @Test("A leader that cannot renew stops before another one can start, and then stands for election again")
    func stopsWithoutRenewal() async throws {
        let client = try await FaultyClient(time: time.pauses)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let elector = elector(client)
            group.addTask { try await elector.run { await lead($0) } }
            try await until(["starts 0"])
            client.fail { _, kind in kind == "Lease" ? StatusError(.serviceUnavailable, "cut off") : nil }
            try await until(["starts 0", "ends 0"])
            client.heal()
            try await until(["starts 0", "ends 0", "starts 1"])
            group.cancelAll()
        }
    }

    @Test("A leader whose work takes long to end does not stand for election until then")
    func termsNeverOverlap() async throws {
        let client = try await FaultyClient(time: time.pauses)
        let mayEnd = Signal()
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { mayEnd.send() }
            let (one, two) = (elector(client), elector(client, as: "two"))
            group.addTask {
                try await one.run { transitions in
                    await lead(transitions)
                    // A task of its own, since a cancelled one would not wait.
                    await Task { await mayEnd.wait() }.value
                    history.record("is over")
                }
            }
            try await until(["starts 0"])
            client.fail { _, kind in kind == "Lease" ? StatusError(.serviceUnavailable, "cut off") : nil }
            try await TestSupport.until {
                // The elector does not sleep while it waits for the work to end.
                time.pauses.pass(.seconds(1))
                return history.recorded == ["starts 0", "ends 0"]
            }
            client.heal()
            group.addTask { try await two.run { await lead($0) } }
            try await until(["starts 0", "ends 0", "starts 1"])
            mayEnd.send()
            try await TestSupport.until { history.recorded.last == "is over" }
            group.cancelAll()
        }
    }

    @Test("A leader whose renewal gets no response stops as soon as one that cannot renew")
    func stopsWhenRenewalTimesOut() async throws {
        let client = try await FaultyClient(time: time.pauses)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let elector = elector(client)
            group.addTask { try await elector.run { await lead($0) } }
            try await until(["starts 0"])
            // The elector pauses after its last renewal.
            await time.pauses.waitForSleeper()
            client.stallRequests()
            await time.pauses.advance(by: .seconds(3), withSleepers: 1)
            await time.timeouts.waitForSleeper()
            #expect(history.recorded == ["starts 0"])
            time.pauses.pass(.seconds(8))
            time.timeouts.pass(.seconds(8))
            try await TestSupport.until { history.recorded == ["starts 0", "ends 0"] }
            group.cancelAll()
        }
    }

    @Test("A leader's term also expires while its host is suspended")
    func termExpiresDuringSuspend() async throws {
        let client = try await FaultyClient(time: time.pauses)
        try await withThrowingTaskGroup(of: Void.self) { group in
            let elector = elector(client, on: SleepingHost(time))
            group.addTask { try await elector.run { await lead($0) } }
            try await until(["starts 0"])
            client.fail { _, kind in kind == "Lease" ? StatusError(.serviceUnavailable, "cut off") : nil }
            try await until(["starts 0", "ends 0"])
            group.cancelAll()
        }
    }

    @Test("Work that fails ends the election with its error, and work that finishes ends it without one")
    func endsWithItsWork() async throws {
        let client = try await FaultyClient(time: time.pauses)
        for fails in [true, false] {
            let elector = elector(client)
            try await withThrowingTaskGroup(of: Void.self) { group in
                group.addTask {
                    if fails {
                        await #expect(throws: UnexpectedError()) {
                            try await elector.run { _ in throw UnexpectedError() }
                        }
                    } else {
                        try await elector.run { _ in }
                    }
                    history.record("over")
                }
                group.addTask {
                    while !Task.isCancelled { await time.pauses.advance(by: .seconds(1), withSleepers: 1) }
                }
                try await TestSupport.until { history.recorded.count == (fails ? 1 : 2) }
                group.cancelAll()
            }
        }
    }
}
