import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import Testing

@Suite("Protobuf responses", .timeLimit(.minutes(1)))
struct ProtobufResponseTests {
    private let protobuf = ProtobufBody.mediaType

    @Test("A protobuf response contains the same object as JSON", arguments: [Server.configMaps, Server.secrets])
    func matchesJSON(path: String) async throws {
        let server = try await Server()
        let body: JSONValue = [
            "metadata": ["name": "a", "labels": ["on": "yes"], "finalizers": ["example.dev/x"]], "data": ["k": "YQ=="],
            "immutable": true,
        ]
        let created = await server.send("POST", path, body, accept: protobuf)
        #expect((created.status, created.contentType) == (201, protobuf))
        #expect(try ProtobufBody.decode(created.body) == (await server.send("GET", path + "/a").json))
    }

    @Test("Lists, metadata and deletions are available in protobuf, but tables are not")
    func encodesListsMetadataAndStatus() async throws {
        let server = try await Server()
        await server.createConfigMap("a", ["k": "1"])
        let list = await server.send("GET", Server.configMaps, accept: protobuf)
        #expect(list.status == 200 && list.body.contains(Array("ConfigMapList".utf8)))
        let partial = protobuf + ";as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
        let metadata = await server.send("GET", Server.configMaps + "/a", accept: partial)
        #expect(metadata.body.contains(Array("PartialObjectMetadata".utf8)))
        let table = protobuf + ";as=Table;g=meta.k8s.io;v=v1"
        #expect(await server.send("GET", Server.configMaps, accept: table).status == 406)
        let deleted = await server.send("DELETE", Server.configMaps + "/a", accept: protobuf)
        #expect(deleted.status == 200 && deleted.body.contains(Array("Success".utf8)))
        let gone = await server.send("GET", Server.configMaps + "/a", accept: protobuf)
        #expect((gone.status, gone.reason) == (404, "NotFound"))
    }

    @Test("A watch sends each event with a length prefix")
    func prefixesWatchEventsWithLength() async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        let event = try ProtobufBody.encodeEvent([
            "type": "ADDED", "object": await server.send("GET", Server.configMaps + "/a").json,
        ])
        #expect(event.prefix(4).reduce(0) { $0 << 8 | Int($1) } == event.count - 4)
        let query = [(name: "watch", value: "true")]
        let request = APIRequest(
            method: "GET", path: Server.configMaps, query: query, accept: protobuf, user: Server.admin)
        guard case .stream(let type, let produce) = await server.api.handle(request) else {
            Issue.record("the watch is not a stream")
            return
        }
        #expect(type == protobuf + ";stream=watch")
        let (chunks, continuation) = AsyncStream.makeStream(of: [UInt8].self)
        let follow: @Sendable () async throws -> Void = { try await produce(Pipe(continuation: continuation)) }
        try await running(follow) {
            var iterator = chunks.makeAsyncIterator()
            #expect(await iterator.next() == event)
        }
    }
}
