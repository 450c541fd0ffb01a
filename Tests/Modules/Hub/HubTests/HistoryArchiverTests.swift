import APIServer
import CorbelAPI
import Effects
import Planning
import Registry
import ResourceClient
import TestSupport
import Testing

@testable import History
@testable import Hub
@testable import HubRegistry

@Suite("Archiving history")
struct HistoryArchiverTests {
    private let clock = ManualClock()
    private let client: any ResourceClient
    private let registry: Registry

    init() async throws {
        client = APIServer.inMemory(clock: clock).client(as: HubServer.systemUser)
        registry = Registry(directory: "/r", files: MemoryFiles(), time: clock, random: CountedRandom())
        _ = try await client.create(Namespace(name: "default"), by: "test")
    }

    /// Archives what is due after some hours, and returns the number of blobs that are no longer needed.
    @discardableResult
    private func archive(afterHours hours: Int) async throws -> Int {
        clock.pass(.seconds(hours * 3600))
        try await HistoryArchiver(client: client, registry: registry, time: clock, logger: quiet).pass()
        return try await BlobCollector(registry: registry, client: client).collect(
            in: nil, gracePeriod: .zero, isDryRun: false
        ).count
    }

    private func stored<Kind: Archivable>(_ object: Kind) async throws -> Kind {
        Kind(try await client.get(object.key))
    }

    @Test("The details of a finished update leave the store after a day, and are read from the registry")
    func archivesUpdates() async throws {
        var cluster = try await client.create(EdgeCluster.sample(), by: "test")
        cluster.openUpdates = ["open"]
        _ = try await client.updateStatus(cluster, by: "test")
        var updates: [ClusterUpdate] = []
        for (name, phase) in [("done", ClusterUpdate.Phase.completed), ("open", .completed), ("halted", .halted)] {
            var update = ForecastSample.update(name)
            update.plan.json["layers"] = [["layer": "till", "impact": "Reboot", "changes": [["path": "image"]]]]
            update.forecast = ForecastRecord(json: ForecastSample.forecast)
            update = try await client.create(update, by: "test")
            update.phase = phase
            updates.append(try await client.updateStatus(update, by: "test"))
        }
        try await archive(afterHours: 23)
        #expect(try await stored(updates[0]) == updates[0])
        #expect(try await archive(afterHours: 2) == 0)
        for update in updates.dropFirst() { #expect(try await stored(update) == update) }
        let abridged = try await stored(updates[0])
        #expect(
            abridged.forecast == nil && abridged.plan.layers.map(\.json) == [["layer": "till", "impact": "Reboot"]])
        #expect(abridged.json.encoded.count < updates[0].json.encoded.count && abridged.status == updates[0].status)
        let whole = try await registry.completed(abridged, now: clock.now)
        #expect(whole.spec == updates[0].spec && whole.archiveDigest == nil)
        var other = updates[1]
        other.archiveDigest = abridged.archiveDigest
        #expect(try await registry.completed(other, now: clock.now) == other)
        try await archive(afterHours: 25)
        #expect(try await stored(abridged) == abridged)
    }

    @Test("An archive that cannot be read is replaced only after a week")
    func keepsUnreadableArchive() async throws {
        var timeline = Timeline(namespace: "default", name: "shop")
        timeline.archiveDigest = "sha256:" + String(repeating: "0", count: 64)
        timeline.events = [TimelineEvent(.reboot, "new", at: clock.now)]
        timeline = try await client.create(timeline, by: "test")
        try await archive(afterHours: 7 * 24)
        #expect(try await stored(timeline) == timeline)
        try await archive(afterHours: 25)
        let whole = try await registry.completed(stored(timeline), now: clock.now)
        #expect(whole.events == timeline.events && whole.archiveDigest == nil)
    }

    @Test("Usage and events are added to their archive daily, and expire after 30 days")
    func archivesUsageAndEvents() async throws {
        var usage = try await client.create(UsageHistory(namespace: "default", name: "m1"), by: "test")
        var timeline = try await client.create(Timeline(namespace: "default", name: "shop"), by: "test")
        for day in 0..<4 {
            usage.series = UsageSeries(ResourceUsage { $0.cpu = day }, at: clock.now)
            timeline.events = [TimelineEvent(.reboot, "\(day)", at: clock.now)]
            _ = try await client.update(usage, by: "test")
            _ = try await client.update(timeline, by: "test")
            #expect(try await archive(afterHours: 8 * 24) == (day == 0 ? 0 : 2))
            usage = try await stored(usage)
            timeline = try await stored(timeline)
            #expect(usage.series.periods.isEmpty && timeline.events.isEmpty)
        }
        #expect(try await registry.completed(usage, now: clock.now).series.periods.map(\.usage.cpu) == [1, 2, 3])
        #expect(try await registry.completed(timeline, now: clock.now).events.map(\.message) == ["1", "2", "3"])
    }
}
