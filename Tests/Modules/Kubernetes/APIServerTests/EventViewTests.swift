import APIServer
import CorbelAPI
import ResourceClient
import Testing

@Suite("Events in the group events.k8s.io", .timeLimit(.minutes(1)))
struct EventViewTests {
    private let newer = "/apis/events.k8s.io/v1/namespaces/default/events"
    private let core = "/api/v1/namespaces/default/events"

    private func event(_ name: String) -> JSONValue {
        [
            "apiVersion": "events.k8s.io/v1", "kind": "Event", "metadata": ["name": .string(name)],
            "regarding": ["kind": "EdgeHost", "name": .string("of-" + name)], "note": "It started.",
            "reason": "Started", "reportingController": "test", "eventTime": "2026-01-01T00:00:00.000000Z",
        ]
    }

    @Test("An event written through one group can be read through the other")
    func bothGroupsShareEvents() async throws {
        let server = try await Server()
        let created = await server.send("POST", newer, event("a"))
        #expect((created.status, created.json["apiVersion"]) == (201, "events.k8s.io/v1"))
        #expect(created.json["note"] == "It started." && created.json["message"] == nil)
        let old = await server.send("GET", core + "/a").json
        #expect((old["apiVersion"], old["message"]) == ("v1", "It started."))
        #expect((old["involvedObject", "name"], old["reportingComponent"]) == ("of-a", "test"))
        #expect(await server.send("POST", newer, old).status == 400)
        #expect(old["metadata", "generation"] == nil)
        #expect(await server.send("GET", core + "?fieldSelector=source=test").json.names == ["a"])
        #expect(await server.send("GET", newer + "?fieldSelector=reportingController=test").json.names == ["a"])
        #expect(await server.send("GET", core + "?fieldSelector=source=other").json.names == [])
    }

    @Test("A body is parsed only for authorized writes")
    func parsesBodyOnlyIfAuthorized() async throws {
        let server = try await Server()
        #expect(await server.send("GET", newer, bytes: Array("{".utf8)).status == 200)
        for method in ["GET", "POST", "DELETE"] {
            let response = await server.send(method, newer, bytes: Array("{".utf8), as: .anonymous)
            #expect(response.status == 403, "\(method)")
        }
    }

    @Test("A long list is streamed as one document of a single revision", arguments: ["", "&limit=0"])
    func streamsLongList(limit: String) async throws {
        let server = try await Server()
        for index in 0..<1001 {
            let name = String(index + 1000)
            var event = Event(namespace: "default", name: name)
            event.json["message"] = "It started."
            _ = try await server.client.create(Unstructured(event), WriteOptions(fieldManager: "test"))
        }
        let list = try JSONValue(parsing: try await server.stream(newer + "?resourceVersion=2" + limit) {})
        #expect(list.names == (1000...2000).map(String.init))
        #expect((list["items"]?.arrayValue ?? []).allSatisfy { $0["note"] == "It started." })
        #expect(list["metadata"] == ["resourceVersion": .string(list.revision)])
    }

    @Test("Patches, selectors, lists and watches use the newer field names")
    func usesNewerFieldNames() async throws {
        let server = try await Server()
        for name in ["a", "b"] { _ = await server.send("POST", newer, event(name)) }
        let merge: JSONValue = ["note": "It ended."]
        let merged = await server.send("PATCH", newer + "/a", merge, type: "application/merge-patch+json")
        #expect(merged.json["note"] == "It ended.")
        let operations: JSONValue = [["op": "replace", "path": "/regarding/name", "value": "x"]]
        _ = await server.send("PATCH", newer + "/a", operations, type: "application/json-patch+json")
        let list = await server.send("GET", newer + "?fieldSelector=regarding.name=x,regarding.kind!=Pod").json
        #expect((list["kind"], list["apiVersion"], list.names) == ("EventList", "events.k8s.io/v1", ["a"]))
        #expect(list["items"]?.arrayValue?.first?["note"] == "It ended.")
        try await server.watch(newer + "?fieldSelector=metadata.name=b") { lines in
            let event = try await lines.next()
            #expect(event?["object", "regarding", "name"] == "of-b")
        }
    }
}
