import CorbelAPI
import Testing

/// Behaviour that Kubernetes' end-to-end tests and users of curl rely on.
@Suite("Parameters of every request", .timeLimit(.minutes(1)))
struct RequestParameterTests {
    @Test(
        "A timeout is a duration in Go's format",
        arguments: [
            ("3m", 200), ("0s", 200), ("0", 200), ("1h2m3.5s", 200), ("-1ms", 200), ("invalid", 400), ("5", 400),
            ("s", 400),
            ("1.2.3s", 400), ("1s1", 400),
        ])
    func validatesTimeout(text: String, status: Int) async throws {
        let server = try await Server()
        let response = await server.send("GET", "/version?timeout=\(text)")
        #expect(response.status == status)
        #expect(status == 200 || response.message.contains("invalid timeout specified in the request URL"))
    }

    @Test("A flag is set unless its value is false or 0", arguments: ["watch", "watch=1", "watch=yes"])
    func parsesBooleanParameters(query: String) async throws {
        let server = try await Server()
        await server.createConfigMap("a")
        try await server.watch(Server.configMaps + "?limit=1&" + query) { lines in try await lines.expect(["ADDED a"]) }
        for value in ["false", "False", "0"] {
            #expect(await server.send("GET", Server.configMaps + "?watch=\(value)").json.names == ["a"])
        }
    }

    @Test("The name of a namespace is a DNS label", arguments: [("a-1", 201), ("a.b", 422), ("A", 422)])
    func namespaceNameIsDNSLabel(name: String, status: Int) async throws {
        let server = try await Server()
        #expect(await server.send("POST", "/api/v1/namespaces", ["metadata": ["name": .string(name)]]).status == status)
    }

    @Test("Empty fields are omitted, as Go programs do")
    func omitsEmptyFields() async throws {
        let server = try await Server()
        let created = await server.createConfigMap("a").json
        #expect(created["data"] == nil && created["metadata", "labels"] == nil)
        let patch: JSONValue = ["data": ["k": "1"]]
        let merge = "application/merge-patch+json"
        #expect(await server.send("PATCH", Server.configMaps + "/a", patch, type: merge).json["data"] == ["k": "1"])
        let rest = await server.send("PATCH", Server.configMaps + "/a", ["data": ["k": .null]], type: merge)
        #expect((rest.status, rest.json["data"]) == (200, nil))
    }
}
