import APIServer
import CorbelAPI
import Logging
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@testable import Hub

@Suite("Expired events", .timeLimit(.minutes(1)))
struct EventCleanerTests {
    private let clock = ManualClock()
    private let client: any ResourceClient
    private let cleaner: EventCleaner

    init() async throws {
        let server = APIServer.inMemory(clock: clock, random: CountedRandom())
        client = server.client(as: HubServer.systemUser)
        cleaner = EventCleaner(
            client: client, time: clock, logger: quiet, pageSize: 2,
            passLimit: 3)
        _ = try await client.create(Namespace(name: "default"), by: "test")
    }

    private func add(_ name: String) async throws {
        var event = Event(namespace: "default", name: name)
        event.json["involvedObject"] = ["kind": "ConfigMap", "namespace": "default", "name": "map"]
        event.json["count"] = 1
        // A reporter's clock that is ahead does not keep an event for longer.
        event.json["lastTimestamp"] = "2099-01-01T00:00:00Z"
        _ = try await client.create(event, by: "test")
    }

    private func names() async throws -> [String] { try await client.list(Event.self).map(\.name).sorted() }

    @Test("Events are deleted an hour after their last write")
    func deletesAnHourAfterLastWrite() async throws {
        for name in ["once", "again"] { try await add(name) }
        clock.pass(.seconds(1800))
        var again = try #require(try await client.find(Event.self, namespace: "default", name: "again"))
        again.json["count"] = 2
        _ = try await client.update(again, by: "test")
        clock.pass(.seconds(1799))
        try await cleaner.pass()
        #expect(try await names() == ["again", "once"])
        clock.pass(.seconds(2))
        try await cleaner.pass()
        #expect(try await names() == ["again"])
        clock.pass(.seconds(1800))
        try await cleaner.pass()
        #expect(try await names() == [])
    }

    @Test("Events are deleted page by page, up to a limit per pass")
    func limitsDeletionsPerPass() async throws {
        for name in ["a", "b", "c", "d"] { try await add(name) }
        clock.pass(.seconds(3601))
        for name in ["0", "e"] { try await add(name) }
        try await cleaner.pass()
        #expect(try await names() == ["0", "d", "e"])
        try await cleaner.pass()
        #expect(try await names() == ["0", "e"])
    }
}
