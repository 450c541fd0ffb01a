import APIMachinery
import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Logging
import ResourceClient
import ResourceStore
import Revisions
import Synchronization
import Testing

@testable import Forecasts
@testable import Hub

@Suite("Forecast service", .timeLimit(.minutes(1)))
struct ForecastServiceTests {
    /// A rehearser that returns its outcome only after `open()`.
    private actor GatedRehearser: UpdateRehearser {
        private(set) var started: [String] = []
        private(set) var cancelled = 0
        private var opened = 0
        private let outcome: @Sendable (Int) -> RehearsalOutcome

        init(_ outcome: @escaping @Sendable (Int) -> RehearsalOutcome) { self.outcome = outcome }

        func open() { opened += 1 }

        nonisolated func knownOutcome(of change: ProposedChange) -> RehearsalOutcome? { nil }

        func rehearse(_ change: ProposedChange, isUrgent: Bool) async throws -> RehearsalOutcome {
            started.append(change.to.name)
            let number = started.count
            while opened == 0 {
                if Task.isCancelled { cancelled += 1 }
                try Task.checkCancellation()
                await Task.yield()
            }
            opened -= 1
            return outcome(number)
        }
    }

    /// Rejects the first changes to updates, as a busy server does.
    private final class BusyAdmission: AdmissionPlugin {
        let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
        private let rejections: Mutex<Int>

        init(rejections: Int) { self.rejections = Mutex(rejections) }

        func admit(_ request: AdmissionRequest) async throws -> Unstructured {
            guard request.old != nil else { return request.object }
            let isBusy = rejections.withLock { remaining in
                remaining -= 1
                return remaining >= 0
            }
            if isBusy { throw StatusError(.tooManyRequests, "busy") }
            return request.object
        }
    }

    /// Counts the lists of all updates that the service requests.
    private final class ListCounter: Authorizer {
        static let service = UserInfo(name: "forecasts", groups: [UserInfo.mastersGroup])
        let count = Mutex(0)

        func allows(_ attributes: RequestAttributes) async -> Bool {
            if attributes.user == Self.service, attributes.verb == "list", attributes.namespace.isEmpty,
                attributes.resource == ClusterUpdate.definition.groupResource
            {
                count.withLock { $0 += 1 }
            }
            return true
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
    }

    private struct Fixture: Sendable {
        let lists: ListCounter
        let client: any ResourceClient
        let rehearser: GatedRehearser

        /// Returns the update once it meets a condition.
        @discardableResult
        func update(
            _ name: String = "u", until condition: (ClusterUpdate) -> Bool
        ) async throws -> ClusterUpdate {
            let list = try await client.list(ClusterUpdate.groupKind, ListOptions())
            for object in list.items where object.name == name && condition(ClusterUpdate(json: object.json)) {
                return ClusterUpdate(json: object.json)
            }
            var options = ListOptions()
            options.resourceVersion = list.resourceVersion
            for try await event in try await client.watch(ClusterUpdate.groupKind, options) {
                guard case .modified(let object) = event, object.name == name else { continue }
                if condition(ClusterUpdate(json: object.json)) { return ClusterUpdate(json: object.json) }
            }
            throw StatusError(.timeout, "the watch ended")
        }

        func patch(_ patch: JSONValue, of name: String = "u", status: Bool = false) async throws {
            _ = try await client.patch(
                ClusterUpdate.key(namespace: "default", name: name), .merge, patch,
                subresource: status ? .status : nil, WriteOptions(fieldManager: "test"))
        }

        func waitForRehearsals(_ count: Int) async throws {
            while await rehearser.started.count < count {
                try Task.checkCancellation()
                await Task.yield()
            }
        }
    }

    /// Runs the service while `body` runs.
    ///
    /// - Parameter waiting: The names of updates that exist when the service starts.
    private func withService(
        _ outcome: @escaping @Sendable (Int) -> RehearsalOutcome = { _ in .forecast(ForecastSample.forecast) },
        plugins: [any AdmissionPlugin] = [], waiting: [String] = [], content: ContentCheck = ContentCheck(),
        site: @escaping @Sendable () async -> Void = {},
        _ body: (Fixture) async throws -> Void
    ) async throws {
        let lists = ListCounter()
        let server = APIServer.inMemory(authorizer: lists, plugins: plugins)
        let client = server.client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        _ = try await client.create(ForecastSample.cluster, by: "test")
        for number in 1...2 { _ = try await client.create(ForecastSample.revision(number), by: "test") }
        for name in waiting { _ = try await client.create(ForecastSample.update(name), by: "test") }
        let fixture = Fixture(lists: lists, client: client, rehearser: GatedRehearser(outcome))
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        // Forecasts do not depend on a readable disk.
        let service = ForecastService(
            client: server.client(as: ListCounter.service), rehearser: fixture.rehearser,
            images: { _, _ in throw EffectError(.ioError, "unreadable") },
            embedded: { $0 },
            checkContent: { _, _ in
                await site()
                return content
            }, workloads: { _ in SiteWorkloads() },
            time: FastClock(), logger: logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            try await body(fixture)
            group.cancelAll()
        }
    }

    @Test("Every update that awaits approval gets a forecast, one at a time")
    func rehearsesOneAtATime() async throws {
        try await withService { fixture in
            for number in 0..<5 { _ = try await fixture.client.create(ForecastSample.update("u\(number)"), by: "test") }
            for count in 1...5 {
                try await fixture.waitForRehearsals(count)
                // Long enough for another rehearsal to start.
                for _ in 0..<1000 { await Task.yield() }
                #expect(await fixture.rehearser.started.count == count)
                await fixture.rehearser.open()
            }
            for number in 0..<5 {
                let update = try await fixture.update("u\(number)") { $0.forecast != nil }
                #expect(ForecastSample.isForecast(update))
            }
            #expect(await fixture.rehearser.started.count == 5)
        }
    }

    @Test("Updates are listed once, and those that need no forecast any more are skipped")
    func listsOnceAndSkipsObsoleteUpdates() async throws {
        try await withService(waiting: ["u0"]) { fixture in
            try await fixture.waitForRehearsals(1)
            for name in ["u1", "u2"] { _ = try await fixture.client.create(ForecastSample.update(name), by: "test") }
            try await fixture.patch(["spec": ["aborted": true]], of: "u1")
            for _ in 0..<3 { await fixture.rehearser.open() }
            try await fixture.update("u2") { $0.forecast != nil }
            #expect(await fixture.rehearser.started.count == 2)
            #expect(fixture.lists.count.withLock { $0 } == 1)
        }
    }

    @Test("A site that does not answer delays no other forecast")
    func doesNotWaitForSite() async throws {
        let isAsked = Signal()
        let site: @Sendable () async -> Void = {
            guard !isAsked.isSent else { return }
            isAsked.send()
            await Signal().wait()
        }
        try await withService(waiting: ["unresponsive"], site: site) { fixture in
            await isAsked.wait()
            _ = try await fixture.client.create(ForecastSample.update(), by: "test")
            await fixture.rehearser.open()
            try await fixture.update { ForecastSample.isForecast($0) }
        }
    }

    @Test("Findings about the hosts are added to the forecast, which is then not safe")
    func addsPreflightFindings() async throws {
        try await withService { fixture in
            var host = EdgeHost(namespace: "default", name: "m0")
            host.spec["maintenance"] = true
            _ = try await fixture.client.create(host, by: "test")
            _ = try await fixture.client.create(ForecastSample.update(), by: "test")
            await fixture.rehearser.open()
            let forecast = try #require(try await fixture.update { $0.forecast != nil }.forecast?.json)
            #expect(forecast["findings"]?.arrayValue?.map { $0["reason"] } == ["HostInMaintenance"])
            #expect(forecast["safe"] == false)
        }
    }

    @Test(
        "The findings about an update's content are recorded, and all but warnings make it unsafe",
        arguments: [Finding.Severity.blocks, .warns])
    func recordsContentFindings(severity: Finding.Severity) async throws {
        var content = ContentCheck()
        content.findings = [Finding(severity, .objectRefused, message: "refused", remedy: "correct it")]
        try await withService(content: content) { fixture in
            _ = try await fixture.client.create(ForecastSample.update(hosts: 0), by: "test")
            await fixture.rehearser.open()
            let update = try await fixture.update { $0.forecast != nil }
            #expect(update.forecast?.isSafe == (severity == .warns))
            // An approval runs the preflight checks again, and must not lose these findings.
            let preflight = Preflight(
                of: update, cluster: ForecastSample.cluster, hosts: [], updates: [],
                revisions: [ForecastSample.revision(1), ForecastSample.revision(2)], now: Timestamp(seconds: 0))
            #expect(preflight?.findings == content.findings)
        }
    }

    @Test("An approval during a rehearsal is kept, and so is the forecast")
    func keepsConcurrentApproval() async throws {
        try await withService { fixture in
            _ = try await fixture.client.create(ForecastSample.update(), by: "test")
            try await fixture.waitForRehearsals(1)
            let approval: JSONValue = [
                "approved": true, "revision": .string(ForecastSample.revision(2).name), "by": "ada",
            ]
            try await fixture.patch(["spec": ["approval": approval]])
            await fixture.rehearser.open()
            let update = try await fixture.update { $0.forecast != nil }
            #expect(update.isApproved && update.json["spec", "approval", "by"] == "ada")
        }
    }

    @Test("A failed rehearsal is recorded and not retried; a removed forecast is created again")
    func recordsFailureWithoutRetry() async throws {
        let outcome: @Sendable (Int) -> RehearsalOutcome = { number in
            number == 1 ? .refused(ForecastFailure(.doesNotComeUp, "no")) : .forecast(ForecastSample.forecast)
        }
        try await withService(outcome) { fixture in
            _ = try await fixture.client.create(ForecastSample.update(), by: "test")
            await fixture.rehearser.open()
            let update = try await fixture.update { $0.forecast != nil }
            #expect(
                update.forecast?.json == [
                    "toRevision": .string(update.toRevision),
                    "refused": ["severity": "Risks", "reason": "DoesNotComeUp", "message": "no"],
                    "contentCheck": [:],
                ])
            _ = try await fixture.client.create(ForecastSample.update("other"), by: "test")
            await fixture.rehearser.open()
            try await fixture.update("other") { ForecastSample.isForecast($0) }
            #expect(await fixture.rehearser.started.count == 2)
            try await fixture.patch(["spec": ["forecast": .null]])
            await fixture.rehearser.open()
            try await fixture.update { ForecastSample.isForecast($0) }
        }
    }

    @Test("A rehearsal that is no longer needed is cancelled, and the next one starts")
    func cancelsObsoleteRehearsal() async throws {
        try await withService { fixture in
            _ = try await fixture.client.create(ForecastSample.update("first"), by: "test")
            try await fixture.waitForRehearsals(1)
            _ = try await fixture.client.create(ForecastSample.update("second"), by: "test")
            try await fixture.patch(["status": ["phase": "Superseded"]], of: "first", status: true)
            try await fixture.waitForRehearsals(2)
            #expect(await fixture.rehearser.cancelled == 1)
            #expect(try await fixture.update("first") { _ in true }.forecast == nil)
        }
    }

    @Test("A forecast is written however long the server is busy, after a single rehearsal")
    func retriesWriteWhileServerIsBusy() async throws {
        try await withService(plugins: [BusyAdmission(rejections: 40)]) { fixture in
            _ = try await fixture.client.create(ForecastSample.update(), by: "test")
            await fixture.rehearser.open()
            try await fixture.update { ForecastSample.isForecast($0) }
            #expect(await fixture.rehearser.started.count == 1)
        }
    }

    @Test("A forecast that the server refuses does not block others")
    func rejectedForecastDoesNotBlockOthers() async throws {
        let outcome: @Sendable (Int) -> RehearsalOutcome = { number in
            .forecast(number == 1 ? ["toRevision": 7] : ForecastSample.forecast)
        }
        try await withService(outcome) { fixture in
            _ = try await fixture.client.create(ForecastSample.update("first"), by: "test")
            await fixture.rehearser.open()
            try await fixture.waitForRehearsals(1)
            _ = try await fixture.client.create(ForecastSample.update("second"), by: "test")
            await fixture.rehearser.open()
            try await fixture.update("second") { ForecastSample.isForecast($0) }
            #expect(await fixture.rehearser.started.count == 2)
            #expect(try await fixture.update("first") { _ in true }.forecast == nil)
        }
    }
}

/// A clock whose uptime and sleeps run thirty times as fast as the system's.
private struct FastClock: TimeSource {
    private let clock = SystemClock()

    var now: Timestamp { clock.now }
    var uptime: Duration { clock.uptime * 30 }

    func sleep(for duration: Duration) async throws { try await clock.sleep(for: duration / 30) }
}
