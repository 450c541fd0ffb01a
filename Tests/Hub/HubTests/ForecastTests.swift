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

@testable import Hub

/// Sample updates, and the objects that they refer to.
private enum Sample {
    static func revision(_ sequence: Int) -> ClusterRevision {
        let resolved = ResolvedRevision(spec: [
            "clusterName": "shop", "distribution": "kubeadm", "kubernetesVersion": .string("1.33.\(sequence)"),
            "os": [
                "pack": "edge-os", "version": "5.0.0",
                "image": .string("registry/os:5.0.0@sha256:" + String(repeating: "0", count: 64)),
            ], "layers": [],
        ])
        return ClusterRevision(resolved: resolved, namespace: "default", epoch: 1, sequence: sequence)
    }

    static let cluster = EdgeCluster.sample()

    static func update(_ name: String = "u", hosts: Int = 1) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: name)
        update.clusterName = "shop"
        (update.fromRevision, update.toRevision) = (revision(1).name, revision(2).name)
        let entries = (0..<hosts).map { number -> JSONValue in
            ["name": .string("m\(number)"), "pool": "masters", "role": "control-plane", "impact": "Reboot"]
        }
        update.plan = ["cluster": "shop", "toRevision": .string(update.toRevision), "hosts": .array(entries)]
        return update
    }

    static let forecast: JSONValue = ["toRevision": .string(revision(2).name), "safe": true, "ending": "Completes"]

    /// Whether the update has the sample forecast, apart from findings about its hosts.
    static func isForecast(_ update: ClusterUpdate) -> Bool { update.forecast?["ending"] == "Completes" }
}

@Suite("Demand for forecasts")
struct ForecastDemandTests {
    private static let cases: [(String, Bool, @Sendable (inout ClusterUpdate) -> Void)] = [
        ("awaiting approval", true, { _ in }),
        ("with a forecast for another revision", true, { $0.forecast = ["toRevision": "old"] }),
        ("with a forecast", false, { $0.forecast = Sample.forecast }),
        (
            "not possible to rehearse", false,
            { $0.forecast = ["toRevision": .string($0.toRevision), "refused": ["reason": "Failed", "message": ""]] }
        ),
        (
            "approved", false,
            { $0.json["spec", "approval"] = ["approved": true, "revision": .string($0.toRevision)] }
        ),
        ("aborted", false, { $0.json["spec", "aborted"] = true }),
        ("in progress", false, { $0.phase = .progressing }),
        ("superseded", false, { $0.phase = .superseded }),
        ("being deleted", false, { $0.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z" }),
    ]

    @Test("Updates awaiting approval need a forecast, unless they have one for their target", arguments: cases.indices)
    func needsForecast(index: Int) {
        let (description, isNeeded, change) = Self.cases[index]
        var update = Sample.update()
        change(&update)
        #expect(update.wantsForecast == isNeeded, "\(description)")
    }

    @Test("The update that has waited longest comes first, and excluded ones are skipped")
    func order() {
        let updates = (0..<3).map { number -> ClusterUpdate in
            var update = Sample.update("u\(number)")
            update.json["metadata", "uid"] = .string("uid\(number)")
            update.json["metadata", "creationTimestamp"] = .string("2026-01-01T00:00:0\(9 - number)Z")
            return update
        }
        #expect(ForecastDemand.queue(of: updates, except: []).map(\.key.name) == ["u2", "u1", "u0"])
        let rest = ForecastDemand.queue(of: updates, except: ["uid2"])
        #expect(rest.map(\.key.name) == ["u1", "u0"])
        #expect(rest[0].history == ["u0", "u1", "u2"])
    }

    private func demand(
        _ update: ClusterUpdate, _ cluster: EdgeCluster?, _ revisions: [ClusterRevision]
    ) -> Result<ProposedChange, RehearsalObstacle> {
        ForecastDemand.change(
            of: update, cluster: cluster, revisions: revisions, history: [], imageBytes: 1_500_000_000)
    }

    @Test("An update that lacks other objects, or that is too large, is not rehearsed")
    func obstacles() throws {
        let revisions = [Sample.revision(1), Sample.revision(2)]
        func reason(_ update: ClusterUpdate, _ cluster: EdgeCluster?, _ revisions: [ClusterRevision]) -> String {
            switch demand(update, cluster, revisions) {
            case .success(let change): change.from.name + " " + change.to.name
            case .failure(let obstacle): obstacle.reason
            }
        }
        let update = Sample.update()
        #expect(reason(update, nil, revisions) == "ClusterMissing")
        #expect(reason(update, Sample.cluster, [revisions[0]]) == "RevisionMissing")
        #expect(reason(Sample.update(hosts: 65), Sample.cluster, revisions) == "TooManyHosts")
        #expect(reason(update, Sample.cluster, revisions) == "\(revisions[0].name) \(revisions[1].name)")
        var moved = Sample.cluster
        moved.currentRevision = revisions[1].name
        #expect(
            reason(update, moved, revisions) == "\(revisions[1].name) \(revisions[1].name)",
            "the revision that runs counts")
        let change = try demand(update, Sample.cluster, revisions).get()
        #expect(try ProposedChange(json: change.json) == change, "a rehearsal in another process gets the whole change")
    }
}

@Suite("Forecast service", .timeLimit(.minutes(1)))
struct ForecastServiceTests {
    /// A rehearser that returns its outcome only when told to.
    private actor GatedRehearser: UpdateRehearser {
        private(set) var begun: [String] = []
        private(set) var cancelled = 0
        private var opened = 0
        private let answer: @Sendable (Int) -> RehearsalOutcome

        init(_ answer: @escaping @Sendable (Int) -> RehearsalOutcome) { self.answer = answer }

        func open() { opened += 1 }

        func rehearse(_ change: ProposedChange) async throws -> RehearsalOutcome {
            begun.append(change.to.name)
            let number = begun.count
            while opened == 0 {
                if Task.isCancelled { cancelled += 1 }
                try Task.checkCancellation()
                await Task.yield()
            }
            opened -= 1
            return answer(number)
        }
    }

    /// Rejects the first changes to updates, as a busy server does.
    private final class BusyAdmission: AdmissionPlugin {
        let kinds: Set<GroupKind>? = [ClusterUpdate.groupKind]
        private let refusals: Mutex<Int>

        init(refusals: Int) { self.refusals = Mutex(refusals) }

        func admit(_ request: AdmissionRequest) async throws -> Unstructured {
            guard request.old != nil else { return request.object }
            let isBusy = refusals.withLock { left in
                left -= 1
                return left >= 0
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
            if attributes.user == Self.service, attributes.verb == "list", attributes.namespace.isEmpty {
                count.withLock { $0 += 1 }
            }
            return true
        }

        func maySee(_ object: Unstructured, user: UserInfo) async -> Bool { true }
    }

    private struct Stage: Sendable {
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

        func begun(_ count: Int) async throws {
            while await rehearser.begun.count < count {
                try Task.checkCancellation()
                await Task.yield()
            }
        }
    }

    /// Runs the service while `body` runs.
    ///
    /// - Parameter waiting: The names of updates that exist when the service starts.
    private func serving(
        _ answer: @escaping @Sendable (Int) -> RehearsalOutcome = { _ in .forecast(Sample.forecast) },
        plugins: [any AdmissionPlugin] = [], waiting: [String] = [], _ body: (Stage) async throws -> Void
    ) async throws {
        let lists = ListCounter()
        let server = APIServer.inMemory(authorizer: lists, plugins: plugins)
        let client = server.client(as: HubServer.systemUser)
        _ = try await client.create(Namespace(name: "default"), by: "test")
        _ = try await client.create(Sample.cluster, by: "test")
        for number in 1...2 { _ = try await client.create(Sample.revision(number), by: "test") }
        for name in waiting { _ = try await client.create(Sample.update(name), by: "test") }
        let stage = Stage(lists: lists, client: client, rehearser: GatedRehearser(answer))
        var logger = Logger(label: "test")
        logger.logLevel = .critical
        // Forecasts do not depend on a readable disk.
        let service = ForecastService(
            client: server.client(as: ListCounter.service), rehearser: stage.rehearser,
            imageBytes: { _ in throw EffectError(.ioError, "unreadable") },
            time: FastClock(), logger: logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await service.run() }
            try await body(stage)
            group.cancelAll()
        }
    }

    @Test("Every update that awaits approval gets a forecast, one at a time")
    func oneByOne() async throws {
        try await serving { stage in
            for number in 0..<5 { _ = try await stage.client.create(Sample.update("u\(number)"), by: "test") }
            for count in 1...5 {
                try await stage.begun(count)
                // Long enough for another rehearsal to begin.
                for _ in 0..<1000 { await Task.yield() }
                #expect(await stage.rehearser.begun.count == count)
                await stage.rehearser.open()
            }
            for number in 0..<5 {
                let update = try await stage.update("u\(number)") { $0.forecast != nil }
                #expect(Sample.isForecast(update))
            }
            #expect(await stage.rehearser.begun.count == 5)
        }
    }

    @Test("Updates that wait together are listed once, and those that need no forecast any more are skipped")
    func queue() async throws {
        try await serving(waiting: ["u0", "u1", "u2", "u3"]) { stage in
            try await stage.begun(1)
            try await stage.patch(["spec": ["aborted": true]], of: "u1")
            for _ in 0..<3 { await stage.rehearser.open() }
            try await stage.update("u3") { $0.forecast != nil }
            #expect(await stage.rehearser.begun.count == 3)
            // The next list may have begun by now.
            #expect(stage.lists.count.withLock { $0 } <= 2)
        }
    }

    @Test("Findings about the hosts are added to the forecast, which is then not safe")
    func findings() async throws {
        try await serving { stage in
            var host = EdgeHost(namespace: "default", name: "m0")
            host.spec["maintenance"] = true
            _ = try await stage.client.create(host, by: "test")
            _ = try await stage.client.create(Sample.update(), by: "test")
            await stage.rehearser.open()
            let forecast = try #require(try await stage.update { $0.forecast != nil }.forecast)
            #expect(forecast["findings"]?.arrayValue?.map { $0["reason"] } == ["HostInMaintenance"])
            #expect(forecast["safe"] == false)
        }
    }

    @Test("An approval during a rehearsal is kept, and so is the forecast")
    func approval() async throws {
        try await serving { stage in
            _ = try await stage.client.create(Sample.update(), by: "test")
            try await stage.begun(1)
            let approval: JSONValue = ["approved": true, "revision": .string(Sample.revision(2).name), "by": "ada"]
            try await stage.patch(["spec": ["approval": approval]])
            await stage.rehearser.open()
            let update = try await stage.update { $0.forecast != nil }
            #expect(update.isApproved && update.json["spec", "approval", "by"] == "ada")
        }
    }

    @Test("A failed rehearsal is recorded and not retried; a removed forecast is created again")
    func refusal() async throws {
        let answer: @Sendable (Int) -> RehearsalOutcome = { number in
            number == 1 ? .refused(RehearsalObstacle("DoesNotComeUp", "no")) : .forecast(Sample.forecast)
        }
        try await serving(answer) { stage in
            _ = try await stage.client.create(Sample.update(), by: "test")
            await stage.rehearser.open()
            let update = try await stage.update { $0.forecast != nil }
            #expect(
                update.forecast == [
                    "toRevision": .string(update.toRevision), "refused": ["reason": "DoesNotComeUp", "message": "no"],
                ])
            _ = try await stage.client.create(Sample.update("other"), by: "test")
            await stage.rehearser.open()
            try await stage.update("other") { Sample.isForecast($0) }
            #expect(await stage.rehearser.begun.count == 2)
            try await stage.patch(["spec": ["forecast": .null]])
            await stage.rehearser.open()
            try await stage.update { Sample.isForecast($0) }
        }
    }

    @Test("A rehearsal that is no longer needed is cancelled, and the next one begins")
    func superseded() async throws {
        try await serving { stage in
            _ = try await stage.client.create(Sample.update("first"), by: "test")
            try await stage.begun(1)
            _ = try await stage.client.create(Sample.update("second"), by: "test")
            try await stage.patch(["status": ["phase": "Superseded"]], of: "first", status: true)
            try await stage.begun(2)
            #expect(await stage.rehearser.cancelled == 1)
            #expect(try await stage.update("first") { _ in true }.forecast == nil)
        }
    }

    @Test("A forecast is written however long the server is busy, after a single rehearsal")
    func busy() async throws {
        try await serving(plugins: [BusyAdmission(refusals: 40)]) { stage in
            _ = try await stage.client.create(Sample.update(), by: "test")
            await stage.rehearser.open()
            try await stage.update { Sample.isForecast($0) }
            #expect(await stage.rehearser.begun.count == 1)
        }
    }

    @Test("A forecast that the server refuses does not block others")
    func unwritable() async throws {
        let answer: @Sendable (Int) -> RehearsalOutcome = { number in
            .forecast(number == 1 ? ["toRevision": 7] : Sample.forecast)
        }
        try await serving(answer) { stage in
            _ = try await stage.client.create(Sample.update("first"), by: "test")
            await stage.rehearser.open()
            try await stage.begun(1)
            _ = try await stage.client.create(Sample.update("second"), by: "test")
            await stage.rehearser.open()
            try await stage.update("second") { Sample.isForecast($0) }
            #expect(await stage.rehearser.begun.count == 2)
            #expect(try await stage.update("first") { _ in true }.forecast == nil)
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
