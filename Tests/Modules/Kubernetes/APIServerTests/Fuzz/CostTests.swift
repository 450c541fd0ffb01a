import APIMachinery
import CorbelAPI
import Testing

/// The most expensive requests within all limits. A naive server would need minutes for each of them, so the time
/// limit is the actual test.
@Suite("The costliest requests", .timeLimit(.minutes(1)))
struct CostTests {
    private static let merge = "application/merge-patch+json"

    /// Returns an object with `count` fields that all have the same value.
    private static func fields(_ prefix: String, _ count: Int, _ value: JSONValue) -> JSONValue {
        .object(JSONObject((100_000..<100_000 + count).map { ("\(prefix)\($0)", value) }) { $1 })
    }

    @Test("180,000 unknown fields")
    func manyUnknownFields() async throws {
        let server = try await Server()
        var body = Self.fields("x", 180_000, 1)
        for (key, value) in configMap("a").objectValue ?? [:] { body[key] = value }
        let response = await server.send("POST", Server.configMaps, body)
        #expect((response.status, response.warnings.count) == (201, 100))
        let strict = await server.send("POST", Server.configMaps + "?fieldValidation=Strict", body)
        #expect(strict.status == 400 && strict.body.count < 100_000)
    }

    @Test("150,000 invalid labels")
    func manyInvalidLabels() async throws {
        let server = try await Server()
        let body: JSONValue = ["metadata": ["name": "a", "labels": Self.fields("/", 150_000, "b c")]]
        let response = await server.send("POST", Server.configMaps, body)
        #expect((response.status, response.causes.count) == (422, 100))
        #expect(response.body.count < 100_000)
    }

    @Test("Patches that insert many fields before many others, and that remove many")
    func largeMergePatches() async throws {
        let server = try await Server()
        let body: JSONValue = ["metadata": ["name": "a"], "data": Self.fields("m", 35_000, "")]
        #expect(await server.send("POST", Server.configMaps, body).status == 201)
        for type in [Self.merge, "application/strategic-merge-patch+json"] {
            let more: JSONValue = ["data": Self.fields("a", 150_000, "")]
            #expect(await server.send("PATCH", Server.configMaps + "/a", more, type: type).status == 413)
            let less: JSONValue = ["data": Self.fields("m", 150_000, .null)]
            let rest = await server.send("PATCH", Server.configMaps + "/a?dryRun=All", less, type: type)
            #expect((rest.status, rest.json["data"]) == (200, nil))
        }
    }

    @Test("JSON patches with too many operations, and with too much work per operation")
    func expensiveJSONPatches() async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        let type = "application/json-patch+json"
        func patch(_ operations: [JSONValue]) async -> Response {
            await server.send("PATCH", Server.configMaps + "/a", .array(operations), type: type)
        }
        let many = await patch(Array(repeating: ["op": "test", "path": "/kind", "value": "ConfigMap"], count: 100_000))
        #expect((many.status, many.reason) == (413, "RequestEntityTooLarge"))
        let zeros = JSONValue.array(Array(repeating: 0, count: 900_000))
        let insertion: JSONValue = ["op": "add", "path": "/x/0", "value": 1]
        let slow = await patch(
            [["op": "add", "path": "/x", "value": zeros]] + Array(repeating: insertion, count: 9999))
        #expect((slow.status, slow.reason) == (413, "RequestEntityTooLarge"))
    }

    @Test("A protobuf map with its entries in reverse order")
    func reversedProtobufMap() async throws {
        let server = try await Server()
        let entries = (0..<160_000).reversed().flatMap { index -> [UInt8] in
            let key = Array(String(100_000 + index).utf8)
            return [0x12, UInt8(key.count + 2), 0x0A, UInt8(key.count)] + key
        }
        let length = entries.count + 5
        let size = [UInt8(length & 0x7F | 0x80), UInt8(length >> 7 & 0x7F | 0x80), UInt8(length >> 14)]
        let type: [UInt8] = [0x0A, 15, 0x0A, 2] + Array("v1".utf8) + [0x12, 9] + Array("ConfigMap".utf8)
        let body = Array("k8s\0".utf8) + type + [0x12] + size + [0x0A, 3, 0x0A, 1, UInt8(ascii: "a")] + entries
        let response = await server.send("POST", Server.configMaps, bytes: body, type: ProtobufBody.mediaType)
        #expect((response.status, response.reason) == (413, "RequestEntityTooLarge"))
    }

    @Test("A long list under a long key")
    func longListUnderLongKey() async throws {
        let server = try await Server()
        let extra: JSONValue = [
            String(repeating: "k", count: 1_000_000): .array(Array(repeating: "", count: 300_000)), "b": [1],
        ]
        let review: JSONValue = ["spec": ["user": "ada", "extra": extra]]
        let response = await server.send("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", review)
        #expect(response.status == 422)
        #expect(response.causes.map { $0.prefix(15) } == ["spec.extra.b[0]", "spec.extra.kkkk"])
        #expect(response.causes.allSatisfy { $0.count < 200 })
    }

    @Test("Thousands of finalizers on an object that is being deleted")
    func manyFinalizers() async throws {
        let server = try await Server()
        let finalizers = JSONValue((10_000..<38_000).map { "a/\($0)" })
        let body: JSONValue = ["metadata": ["name": "a", "finalizers": finalizers]]
        #expect(await server.send("POST", Server.configMaps, body).status == 201)
        #expect(await server.send("DELETE", Server.configMaps + "/a").status == 200)
        let patch: JSONValue = ["metadata": ["finalizers": JSONValue(["a/1"] + (finalizers.stringList ?? []))]]
        let response = await server.send("PATCH", Server.configMaps + "/a", patch, type: Self.merge)
        #expect((response.status, response.causes) == (422, ["metadata.finalizers"]))
    }

    @Test("A hundred thousand levels of nesting", arguments: [UInt8(ascii: "["), UInt8(ascii: "{")])
    func deepNesting(opening: UInt8) async throws {
        let server = try await Server()
        let level = opening == UInt8(ascii: "{") ? Array(#"{"a":"#.utf8) : [opening]
        let body = Array(repeating: level, count: 100_000).flatMap { $0 }
        for (method, path, type) in [
            ("POST", Server.configMaps, "application/json"), ("PATCH", Server.configMaps + "/a", Self.merge),
            ("DELETE", Server.configMaps + "/a", "application/json"),
        ] {
            let response = await server.send(method, path, bytes: body, type: type)
            #expect((response.status, response.reason) == (400, "BadRequest"))
        }
    }
}
