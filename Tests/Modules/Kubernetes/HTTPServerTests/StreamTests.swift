import APIServer
import CorbelAPI
import NIOCore
import ResourceStore
import Synchronization
import Testing

@testable import HTTPServer

@Suite("Long responses", .timeLimit(.minutes(3)))
struct StreamTests {
    private static let maps = "/api/v1/namespaces/default/configmaps"

    private static func fill(_ store: MemoryStore, _ count: Int) async throws {
        for index in 0..<count {
            let object: JSONValue = [
                "apiVersion": "v1", "kind": "ConfigMap",
                "metadata": ["name": "m-\(index)", "namespace": "default", "uid": "\(index)"],
            ]
            _ = try await store.put(
                "/default/core/configmaps/default/m-\(index)", object.encoded, expecting: .absent)
        }
    }

    @Test("A watch delivers ten thousand initial events and the bookmark after them", arguments: ["1.1", "2"])
    func watchDeliversAllInitialEvents(version: String) async throws {
        try await RunningServer.with { server in
            try await Self.fill(server.store, 10_000)
            let query =
                "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
                + "&timeoutSeconds=1"
            let response = try await server.curl(Self.maps + query, ["--http\(version)"])
            let lines = response.body.split(separator: UInt8(ascii: "\n"))
            #expect(lines.count == 10_001)
            let last = try lines.last.map { try JSONValue(parsing: $0) }
            #expect(last?["type"] == "BOOKMARK")
            #expect(last?["object", "metadata", "annotations"] == ["k8s.io/initial-events-end": "true"])
        }
    }

    /// Collects the lengths of the chunks that a response is sent in.
    private final class ChunkRecorder: ResponseChunkWriter {
        private let state = Mutex<[Int]>([])

        var lengths: [Int] { state.withLock { $0 } }

        func write(_ chunk: ByteBuffer) { state.withLock { $0.append(chunk.readableBytes) } }
        func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
    }

    @Test("A long document is sent in chunks, so that a slow client is seen to read")
    func sendsLongDocumentInChunks() async throws {
        let recorder = ChunkRecorder()
        let document = APIResponse.Document(status: 200, body: [UInt8](repeating: 0, count: 300 << 10))
        #expect(!document.isSingleChunk)
        try await APIResponse.document(document).sendBody(to: recorder)
        #expect(recorder.lengths == [128 << 10, 128 << 10, 44 << 10])
    }

    @Test("A long list arrives whole", arguments: ["1.1", "2"])
    func deliversLongList(version: String) async throws {
        try await RunningServer.with { server in
            try await Self.fill(server.store, 10_000)
            let response = try await server.curl(Self.maps, ["--http\(version)"])
            let list = try JSONValue(parsing: response.body)
            #expect(list["items"]?.arrayValue?.count == 10_000)
        }
    }
}
