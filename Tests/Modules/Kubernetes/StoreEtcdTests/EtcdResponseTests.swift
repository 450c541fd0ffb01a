import CorbelAPI
import Effects
import EffectsLinux
import Etcd
import ResourceStore
import Synchronization
import Testing

@testable import StoreEtcd

@Suite("Responses of etcd")
struct EtcdResponseTests {
    @Test(
        "Errors of the gateway become errors of a store",
        arguments: [
            (11, "etcdserver: mvcc: required revision has been compacted", .expired),
            (11, "etcdserver: mvcc: required revision is a future revision", .timeout),
            (3, "etcdserver: request is too large", .requestEntityTooLarge),
            (8, "etcdserver: mvcc: database space exceeded", .serviceUnavailable),
            (8, "etcdserver: too many requests", .tooManyRequests),
            (14, "etcdserver: no leader", .serviceUnavailable),
            (16, "etcdserver: invalid auth token", .serviceUnavailable),
            (3, "etcdserver: key is not provided", .internalError),
        ] as [(Int, String, StatusError.Reason)])
    func mapsGatewayErrors(code: Int, text: String, reason: StatusError.Reason) {
        let error = StatusError(etcd: ["error": .string(text), "code": JSONValue(code)], status: 400)
        #expect(error.reason == reason)
    }

    @Test("Clients do not repeat a write by themselves that etcd may have applied", arguments: [4, 14])
    func unknownOutcomeHasNoRetryAfter(code: Int) {
        let body: JSONValue = ["error": "etcdserver: request timed out", "code": JSONValue(code)]
        #expect(StatusError(etcd: body, status: 503).retryAfter == nil)
    }

    @Test("A change whose previous value was compacted ends the watch instead of being reported without it")
    func compactedPreviousValueEndsWatch() throws {
        let pair: JSONValue = ["key": "L2E=", "mod_revision": "5", "version": "2", "value": "eA=="]
        #expect(throws: StatusError.self) { try (["kv": pair] as JSONValue).storeEvent() }
        #expect(throws: StatusError.self) { try (["type": "DELETE", "kv": pair] as JSONValue).storeEvent() }
    }

    @Test("A watch that catches up reads about a megabyte at a time")
    func boundsHistoryBatches() async throws {
        let etcd = StreamingHTTPClient((2...6).map { StreamingHTTPClient.message([$0], valueSize: 400_000) })
        let store = try await EtcdStore.connect(
            .init(endpoints: ["http://etcd"]), httpClient: etcd, time: SystemClock())
        let watch = try await store.watch("/corbel/", after: 1)
        #expect(etcd.unreadCount == 2)
        withExtendedLifetime(watch) {}
    }

    @Test("Changes of one revision stay together, even if etcd sends them in two fragments")
    func joinsFragments() async throws {
        let etcd = StreamingHTTPClient([
            StreamingHTTPClient.message([2, 3], isFragment: true), StreamingHTTPClient.message([3, 4]),
        ])
        var watch = try await EtcdWatch.open(
            EtcdClient(etcd, endpoints: ["http://etcd"]), EtcdRange(prefix: "/"), after: 1)
        var batches: [[StoreRevision]] = []
        while let events = try await watch.next() { batches.append(events.map(\.revision)) }
        #expect(batches == [[2], [3, 3, 4]])
    }
}

/// Opens streams with the given messages, which are produced as they are read.
private final class StreamingHTTPClient: HTTPClient {
    private let messages: Mutex<[JSONValue]>

    init(_ messages: [JSONValue]) { self.messages = Mutex(messages) }

    var unreadCount: Int { messages.withLock { $0.count } }

    /// Returns a message with one change for each revision.
    static func message(_ revisions: [Int], valueSize: Int = 1, isFragment: Bool = false) -> JSONValue {
        let value = JSONValue.string(Base64.encode([UInt8](repeating: 0, count: valueSize)))
        let key = JSONValue.string(Base64.encode(Array("/corbel/a".utf8)))
        let events = revisions.map { revision -> JSONValue in
            ["kv": ["key": key, "mod_revision": .string("\(revision)"), "version": "1", "value": value]]
        }
        return ["result": ["fragment": .bool(isFragment), "events": .array(events)]]
    }

    func send(_ call: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        HTTPResponse(status: 200, body: Array(#"{"header":{"revision":"7"}}"#.utf8))
    }

    func open(_ call: HTTPRequest) async throws -> HTTPStream {
        let body = AsyncThrowingStream<[UInt8], any Error>(unfolding: {
            self.messages.withLock { $0.isEmpty ? nil : $0.removeFirst().encoded + [0x0A] }
        })
        return HTTPStream(status: 200, body: body)
    }
}

/// Gives every call the same response. Members whose URL contains `dead` are unreachable.
private final class ScriptedHTTPClient: HTTPClient {
    let urls = Mutex<[String]>([])

    func send(_ call: HTTPRequest, limit: Int) async throws -> HTTPResponse {
        urls.withLock { $0.append(call.url) }
        if call.url.contains("dead") { throw StatusError(.serviceUnavailable, "no connection") }
        return HTTPResponse(status: 200, body: Array(#"{"header":{"revision":"7"}}"#.utf8))
    }

    func open(_ call: HTTPRequest) async throws -> HTTPStream {
        throw StatusError(.serviceUnavailable, "no connection")
    }
}

@Suite("EtcdClient")
struct EtcdClientTests {
    @Test("A failed read is retried at the next member, which later calls use too")
    func readFailsOver() async throws {
        let httpClient = ScriptedHTTPClient()
        let client = EtcdClient(httpClient, endpoints: ["http://dead:1/", "http://live:2"])
        _ = try await client.send("/v3/kv/range", [:])
        _ = try await client.sendOnce("/v3/kv/txn", [:])
        let expected = ["http://dead:1/v3/kv/range", "http://live:2/v3/kv/range", "http://live:2/v3/kv/txn"]
        #expect(httpClient.urls.withLock { $0 } == expected)
    }

    @Test("A failed write is not retried, not even by clients, and the next call goes to the next member")
    func neverRetriesWrites() async throws {
        let httpClient = ScriptedHTTPClient()
        let client = EtcdClient(httpClient, endpoints: ["http://dead:1", "http://live:2"])
        let error = await #expect(throws: StatusError.self) { _ = try await client.sendOnce("/v3/kv/txn", [:]) }
        #expect(error?.reason == .serviceUnavailable && error?.retryAfter == nil)
        #expect(httpClient.urls.withLock { $0 } == ["http://dead:1/v3/kv/txn"])
        _ = try await client.sendOnce("/v3/kv/txn", [:])
        #expect(httpClient.urls.withLock { $0.last } == "http://live:2/v3/kv/txn")
    }

    @Test("A read fails if no member responds, and clients may retry it")
    func readFailsWithoutMembers() async throws {
        let client = EtcdClient(ScriptedHTTPClient(), endpoints: ["http://dead:1", "http://dead:2"])
        let error = await #expect(throws: StatusError.self) { _ = try await client.send("/v3/kv/range", [:]) }
        #expect(error?.reason == .serviceUnavailable && error?.retryAfter == .seconds(1))
    }
}
