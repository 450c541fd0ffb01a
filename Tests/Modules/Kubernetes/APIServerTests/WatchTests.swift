import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import TestSupport
import Testing

/// Records the size of the largest write, and disconnects after a number of lines.
private final class BatchRecorder: LineWriter {
    private(set) var largestWrite = 0
    private var remainingLines: Int

    init(lines: Int) { remainingLines = lines }

    func write(_ lines: [[UInt8]]) async throws {
        largestWrite = max(largestWrite, lines.reduce(0) { $0 + $1.count })
        remainingLines -= lines.count
        if remainingLines <= 0 { throw CancellationError() }
    }

    func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
}

@Suite("Watches", .timeLimit(.minutes(1)))
struct WatchTests {
    private let maps = Server.configMaps

    @Test("A watch without a revision starts with the current objects", arguments: ["", "?resourceVersion=0"])
    func startsWithCurrentObjects(query: String) async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        try await server.watch(maps + query) { lines in
            try await lines.expect(["ADDED a"])
            await server.createConfigMap("b")
            try await lines.expect(["ADDED b"])
        }
    }

    @Test("A watch from a revision reports every change, and a deletion with its revision")
    func reportsEveryChange() async throws {
        let server = try await Server()
        let revision = await server.createConfigMap("a").json.revision
        try await server.watch(maps + "?resourceVersion=\(revision)") { lines in
            let changed = await server.send("PUT", maps + "/a", configMap("a", ["k": "1"])).json
            _ = await server.send("DELETE", maps + "/a")
            let modified = try await lines.next()
            #expect(modified == ["type": "MODIFIED", "object": changed])
            let deleted = try await lines.next()
            #expect(deleted?["type"] == "DELETED")
            #expect(deleted?["object", "data"] == ["k": "1"])
            #expect(Int(deleted?["object"]?.revision ?? "") ?? 0 > Int(changed.revision) ?? 0)
        }
    }

    @Test("An object that leaves the selector is reported as deleted, in its last matching state")
    func leavingSelectorIsDeletion() async throws {
        let server = try await Server()
        try await server.watch(maps + "?labelSelector=on=yes") { lines in
            await server.createConfigMap("other")
            await server.createConfigMap("a", ["k": "in"], labels: ["on": "yes"])
            var out = configMap("a", ["k": "out"], labels: ["on": "no"])
            let revision = await server.send("PUT", maps + "/a", out).json.revision
            out["metadata", "labels", "on"] = "yes"
            _ = await server.send("PUT", maps + "/a", out)
            try await lines.expect(["ADDED a"])
            let left = try await lines.next()
            #expect(left?["type"] == "DELETED")
            #expect(left?["object", "data"] == ["k": "in"])
            #expect(left?["object"]?.revision == revision)
            try await lines.expect(["ADDED a"])
        }
    }

    @Test("sendInitialEvents sends the current objects, a bookmark that marks their end, and then changes")
    func sendsInitialEventsAndBookmark() async throws {
        let server = try await Server()
        for name in ["a", "b"] { await server.createConfigMap(name) }
        let query = "?sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        let current = try await server.store.currentRevision()
        try await server.watch(maps + query) { lines in
            try await lines.expect(["ADDED a", "ADDED b"])
            let bookmark = try await lines.next()
            #expect(bookmark?["type"] == "BOOKMARK")
            #expect(bookmark?["object", "metadata", "annotations"] == ["k8s.io/initial-events-end": "true"])
            #expect(bookmark?["object", "metadata", "resourceVersion"] == .string(current.resourceVersion))
            #expect(bookmark?["object", "kind"] == "ConfigMap")
            await server.createConfigMap("c")
            try await lines.expect(["ADDED c"])
        }
    }

    @Test("sendInitialEvents=false sends only new changes")
    func skipsInitialEvents() async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        try await server.watch(maps + "?sendInitialEvents=false&resourceVersionMatch=NotOlderThan") { lines in
            await server.createConfigMap("b")
            try await lines.expect(["ADDED b"])
        }
    }

    @Test(
        "Contradictory and invalid parameters are rejected",
        arguments: [
            ("sendInitialEvents=true", 422), ("resourceVersionMatch=NotOlderThan", 422),
            ("sendInitialEvents=true&resourceVersionMatch=Exact&resourceVersion=1", 422),
            ("resourceVersion=999999", 504),
            ("timeoutSeconds=x", 400), ("resourceVersion=now", 400), ("includeObject=Half", 400),
        ])
    func rejectsInvalidParameters(query: String, status: Int) async throws {
        let server = try await Server()
        #expect(await server.send("GET", maps + "?watch=true&" + query).status == status)
    }

    @Test("A watch from a compacted revision gets 410 as an event, since some clients retry forever otherwise")
    func compactedRevisionSendsErrorEvent() async throws {
        let server = try await Server()
        let revision = await server.createConfigMap("a").json.revision
        for index in 0..<3 { await server.createConfigMap("b-\(index)") }
        try await server.store.compact(try await server.store.currentRevision())
        try await server.watch(maps + "?resourceVersion=\(revision)") { lines in
            let event = try await lines.next()
            #expect((event?["type"], event?["object", "kind"]) == ("ERROR", "Status"))
            #expect((event?["object", "code"], event?["object", "reason"]) == (410, "Expired"))
            try await lines.expect(["END"])
        }
    }

    @Test("Initial events are not sent as tables; a client that also accepts objects gets those")
    func initialEventsAreNotTables() async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        let query = "?sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        let table = "application/json;as=Table;v=v1;g=meta.k8s.io"
        #expect(await server.send("GET", maps + query + "&watch=1", accept: table).status == 406)
        try await server.watch(maps + query, accept: table + ",application/json") { lines in
            let event = try await lines.next()
            #expect(event?["object", "kind"] == "ConfigMap")
        }
    }

    @Test("A watch that falls behind ends with 410 as its last event")
    func slowWatchExpires() async throws {
        let limits = WatchLimits(tailEvents: 4, queuedEvents: 4)
        let server = try await Server(store: MemoryStore(limits: limits))
        let gate = Gate()
        let slow = GatedAuthorizer(gate: gate)
        let other = APIServer(
            .init(registry: .hub, authorizer: slow, version: "1"), store: server.store, clock: server.clock,
            random: CountedRandom())
        let view = server.replacing(api: other)
        let revision = try await server.store.currentRevision()
        try await view.watch(maps + "?resourceVersion=\(revision)") { lines in
            await server.createConfigMap("first")
            await gate.waitUntilEntered()
            for index in 0..<20 { await server.createConfigMap("m-\(index)") }
            gate.open()
            try await lines.expect(["ADDED first", "ERROR Expired", "END"])
        }
    }

    @Test("A watch ends at its timeout, and sends a bookmark every minute until then")
    func sendsBookmarksUntilTimeout() async throws {
        let server = try await Server()
        let query = "?timeoutSeconds=90&allowWatchBookmarks=true"
        await server.createConfigMap("a")
        try await running(server.api.run) {
            try await server.watch(maps + query) { lines in
                // Once the watch reports changes, its timeout is running.
                await server.createConfigMap("b")
                try await lines.expect(["ADDED a", "ADDED b"])
                await server.clock.advance(by: .seconds(60), withSleepers: 1)
                let bookmark = try await lines.next()
                let revision = try await server.store.currentRevision()
                #expect(bookmark?["type"] == "BOOKMARK")
                #expect(bookmark?["object", "metadata", "resourceVersion"] == .string(revision.resourceVersion))
                await server.clock.advance(by: .seconds(30), withSleepers: 1)
                let end = try await lines.next()
                #expect(end == nil)
            }
        }
    }

    @Test("Initial objects are sent in small chunks, which limits the memory per client")
    func sendsInitialObjectsInChunks() async throws {
        let server = try await Server()
        for index in 0..<300 { await server.createConfigMap("m-\(index)", ["k": String(repeating: "x", count: 1000)]) }
        let request = APIRequest(method: "GET", path: maps, query: [("watch", "true")], user: Server.admin)
        guard case .stream(_, let produce) = await server.api.handle(request) else {
            Issue.record("the watch is not a stream")
            return
        }
        let recorder = BatchRecorder(lines: 300)
        await #expect(throws: CancellationError.self) { try await produce(recorder) }
        #expect(recorder.largestWrite > 10_000 && recorder.largestWrite < 70_000)
    }

    @Test("Each watch ends at its own timeout, whichever started first")
    func eachWatchHasOwnTimeout() async throws {
        let server = try await Server()
        let query = "?resourceVersion=\(try await server.store.currentRevision())&timeoutSeconds="
        try await running(server.api.run) {
            try await server.watch(maps + query + "90") { first in
                await server.createConfigMap("a")
                try await first.expect(["ADDED a"])
                await server.clock.advance(by: .seconds(10), withSleepers: 1)
                try await server.watch(maps + query + "20") { second in
                    await server.createConfigMap("b")
                    try await second.expect(["ADDED a", "ADDED b"])
                    await server.clock.advance(by: .seconds(20), withSleepers: 1)
                    try await second.expect(["END"])
                }
                await server.createConfigMap("c")
                try await first.expect(["ADDED b", "ADDED c"])
                await server.clock.advance(by: .seconds(60), withSleepers: 1)
                try await first.expect(["END"])
            }
        }
    }

    @Test("A watch for tables sends the columns once, and one for metadata sends no content")
    func servesTablesAndMetadata() async throws {
        let server = try await Server()
        for name in ["a", "b"] { await server.createConfigMap(name, ["k": "v"]) }
        try await server.watch(maps, accept: "application/json; as=Table ;v = v1; g=meta.k8s.io") { lines in
            let first = try await lines.next()
            #expect(first?["object", "kind"] == "Table")
            #expect(first?["object", "columnDefinitions"]?.arrayValue?.isEmpty == false)
            let second = try await lines.next()
            #expect(second?["object", "columnDefinitions"]?.arrayValue ?? [] == [])
            #expect(second?["object", "rows"]?.arrayValue?.count == 1)
        }
        let end = "?sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
        try await server.watch(maps + end, accept: "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io") {
            lines in
            for _ in 0..<3 {
                let event = try await lines.next()
                #expect(event?["object", "kind"] == "PartialObjectMetadata")
                #expect(event?["object", "data"] == nil)
            }
        }
    }

    @Test("A watch of one name reports only that object")
    func watchesSingleObject() async throws {
        let server = try await Server()
        for name in ["a", "b"] { await server.createConfigMap(name) }
        try await server.watch(maps + "/b") { lines in
            try await lines.expect(["ADDED b"])
        }
    }
}

extension Server {
    fileprivate func replacing(api: APIServer) -> Server { Server(api: api, of: self) }
}

/// Blocks all callers until it is opened.
private final class Gate: Sendable {
    private let entered = AsyncStream.makeStream(of: Void.self)
    private let opened = AsyncStream.makeStream(of: Void.self)

    func pass() async {
        entered.continuation.yield()
        for await _ in opened.stream { return }
    }

    func waitUntilEntered() async { for await _ in entered.stream { return } }

    func open() { opened.continuation.finish() }
}

private struct GatedAuthorizer: Authorizer {
    let gate: Gate

    func allows(_ attributes: RequestAttributes) async -> Bool { true }

    func maySee(_ object: Unstructured, user: UserInfo) async -> Bool {
        await gate.pass()
        return true
    }
}
