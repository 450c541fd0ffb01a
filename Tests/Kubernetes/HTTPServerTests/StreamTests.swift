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
    func initialEvents(version: String) async throws {
        try await RunningFront.with { front in
            try await Self.fill(front.store, 10_000)
            let query =
                "?watch=true&sendInitialEvents=true&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true"
                + "&timeoutSeconds=1"
            let answer = try await front.curl(Self.maps + query, ["--http\(version)"])
            let lines = answer.body.split(separator: UInt8(ascii: "\n"))
            #expect(lines.count == 10_001)
            let last = try lines.last.map { try JSONValue(parsing: $0) }
            #expect(last?["type"] == "BOOKMARK")
            #expect(last?["object", "metadata", "annotations"] == ["k8s.io/initial-events-end": "true"])
        }
    }

    /// Collects the lengths of the pieces that a response is sent in.
    private final class Pieces: ResponseChunkWriter {
        private let state = Mutex<[Int]>([])

        var lengths: [Int] { state.withLock { $0 } }

        func write(_ piece: ByteBuffer) { state.withLock { $0.append(piece.readableBytes) } }
        func whenDisconnected(_ body: @escaping @Sendable () -> Void) {}
    }

    @Test("A long document is sent in pieces, so that a slow client is seen to read")
    func longDocument() async throws {
        let pieces = Pieces()
        let document = APIResponse.Document(status: 200, body: [UInt8](repeating: 0, count: 300 << 10))
        #expect(!document.isOnePiece)
        try await APIResponse.document(document).sendBody(to: pieces)
        #expect(pieces.lengths == [128 << 10, 128 << 10, 44 << 10])
    }

    @Test("A long list arrives whole", arguments: ["1.1", "2"])
    func longList(version: String) async throws {
        try await RunningFront.with { front in
            try await Self.fill(front.store, 10_000)
            let answer = try await front.curl(Self.maps, ["--http\(version)"])
            let list = try JSONValue(parsing: answer.body)
            #expect(list["items"]?.arrayValue?.count == 10_000)
        }
    }
}
