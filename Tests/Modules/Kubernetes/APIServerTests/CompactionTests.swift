import APIServer
import Logging
import TestSupport
import Testing

@Suite("History compaction", .timeLimit(.minutes(1)))
struct CompactionTests {
    private let maps = Server.configMaps

    @Test("Every five minutes, revisions older than five minutes are compacted")
    func compactsOldRevisions() async throws {
        let server = try await Server()
        let compactor = HistoryCompactor(store: server.store, time: server.clock, logger: Logger(label: "test"))
        try await running(compactor.run) {
            func status(at revision: String) async -> Int {
                await server.send("GET", maps + "?resourceVersionMatch=Exact&resourceVersion=\(revision)").status
            }
            await server.clock.waitForSleeper()
            let old = await server.createConfigMap("a").json.revision
            let middle = await server.createConfigMap("b").json.revision
            await server.clock.advance(by: .seconds(300))
            let young = await server.createConfigMap("c").json.revision
            #expect(await status(at: old) == 200)
            await server.clock.advance(by: .seconds(300))
            #expect(await status(at: old) == 410)
            #expect(await status(at: middle) == 200)
            #expect(await status(at: young) == 200)
            #expect(await server.send("GET", maps).json.names == ["a", "b", "c"])
        }
    }
}
