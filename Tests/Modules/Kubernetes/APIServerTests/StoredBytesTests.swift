import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@Suite("Objects are served as stored", .timeLimit(.minutes(5)))
struct StoredBytesTests {
    private let maps = Server.configMaps

    @Test("A response is the stored object with its resourceVersion inserted")
    func servesStoredBytes() async throws {
        let server = try await Server()
        let created = await server.createConfigMap("a", ["k": "1"], labels: ["l": "2"])
        let entry = try #require(try await server.store.get("/default/core/configmaps/default/a"))
        let text = String(decoding: entry.value, as: UTF8.self)
        #expect(text.hasPrefix(#"{"metadata":{"creationTimestamp":"#))
        #expect(!text.contains("resourceVersion"))
        let expected = text.replacing(
            #"{"metadata":{"#, with: #"{"metadata":{"resourceVersion":"\#(entry.revision)","#, maxReplacements: 1)
        #expect(String(decoding: created.body, as: UTF8.self) == expected)
        #expect(await server.send("GET", maps + "/a").body == Array(expected.utf8))
        let list = String(decoding: await server.send("GET", maps).body, as: UTF8.self)
        #expect(list.hasSuffix(#""items":["# + expected + "]}"))
        try await server.watch(maps) { lines in
            let event = try await lines.next()
            #expect(event == ["type": "ADDED", "object": created.json])
        }
    }

    @Test("Only clients in the process see the last change", arguments: [[:], ["a": "\t\n,"], ["a": "1", "z": "2"]])
    func hidesLastChange(annotations: [String: String]) async throws {
        let change = LastChange(by: "a\t\"b\"\n", at: Timestamp(seconds: 1))
        let (server, plain) = (try await Server(plugins: [Stamp(change: change)]), try await Server())
        var object = Unstructured(json: configMap("a", ["k": "1"]))
        object.annotations = annotations
        let metadata = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"
        let table = "application/json;as=Table;g=meta.k8s.io;v=v1"
        let json = "application/json"
        let requests: [(method: String, target: String, accept: String)] = [
            ("POST", "?dryRun=All", json), ("POST", "", json), ("PUT", "/a", json), ("GET", "/a", json),
            ("GET", "/a", metadata), ("GET", "/a", table), ("GET", "", json), ("GET", "", table),
            ("GET", "", metadata.replacing("Metadata", with: "MetadataList")),
        ]
        for (method, target, accept) in requests {
            let body = method == "GET" ? nil : object.json
            let expected = await plain.send(method, maps + target, body, accept: accept)
            let response = await server.send(method, maps + target, body, accept: accept)
            #expect(response.status < 300 && response.json == expected.json, "\(method) \(target) as \(accept)")
        }
        for accept in [json, metadata, table] {
            try await server.watch(maps, accept: accept) { lines in
                let event = try #require(try await lines.next())
                #expect(!event.encodedText.contains(LastChange.annotation))
            }
        }
        let stored = try await server.client.get(ObjectKey(ConfigMap.groupKind, namespace: "default", name: "a"))
        #expect(stored.lastChange == change && stored.annotations.count == annotations.count + 1)
        #expect(!stored.storedBytes.contains(UInt8(ascii: "\n")), "0.1.0 copies these bytes into a line of a watch")
    }

    @Test("A client that sets the last change gets a warning, and no other does")
    func warnsOfLastChange() async throws {
        let change = LastChange(by: "ada", at: Timestamp(seconds: 1))
        let server = try await Server(plugins: [Stamp(change: change)])
        var object = Unstructured(json: configMap("a", ["k": "1"]))
        #expect(await server.send("POST", maps, object.json).warnings.isEmpty)
        #expect(await server.send("PUT", maps + "/a", object.json).warnings.isEmpty)
        object.annotations[LastChange.annotation] = "someone else"
        #expect(
            await server.send("PUT", maps + "/a", object.json).warnings
                == ["metadata.annotations[corbel.dev/last-change] is reserved for the server: remove it"])
    }

    private struct Stamp: AdmissionPlugin {
        let kinds: Set<GroupKind>? = [ConfigMap.groupKind]
        let change: LastChange

        func admit(_ request: AdmissionRequest) -> Unstructured {
            var object = request.object
            object.lastChange = change
            return object
        }
    }

    @Test("An object is not sent again to a client that has it, until it changes")
    func unchangedObjectGets304() async throws {
        let server = try await Server()
        let created = await server.createConfigMap("a", ["k": "1"])
        var request = APIRequest(method: "GET", path: maps + "/a", user: Server.admin)
        request.ifNoneMatch = "\"\(created.json.revision)\""
        for (accept, expected) in [("application/json", 304), (ProtobufBody.mediaType, 200)] {
            request.accept = accept
            let response = try await server.document(for: request)
            #expect(response.status == expected && response.body.isEmpty == (expected == 304))
        }
        request.accept = ""
        _ = await server.send("PATCH", maps + "/a", ["data": ["k": "2"]], type: "application/merge-patch+json")
        let changed = try await server.document(for: request)
        #expect(changed.status == 200 && changed.entityTag != created.json.revision)
    }

    @Test("Objects that were stored in another form are still served")
    func servesOtherStoredFormats() async throws {
        let server = try await Server()
        var object = configMap("a", ["k": "1"])
        object["metadata", "namespace"] = "default"
        let outcome = try await server.store.put(
            "/default/core/configmaps/default/a", object.encoded, expecting: .absent)
        guard case .committed(let revision) = outcome else { throw StatusError(.conflict, "\(outcome)") }
        object["metadata", "resourceVersion"] = .string(revision.resourceVersion)
        #expect(await server.send("GET", maps + "/a").json == object)
        #expect(await server.send("GET", maps).json["items"] == [object])
    }

    @Test("A long list is streamed, from a single revision")
    func streamsLongList() async throws {
        let server = try await Server()
        for index in 0..<4500 {
            var object = configMap("m-\(index)")
            object["metadata", "namespace"] = "default"
            _ = try await server.store.put(
                "/default/core/configmaps/default/m-\(index)", object.encoded, expecting: .absent)
        }
        let revision = try await server.store.currentRevision()
        let text = try await server.stream(maps) { await server.createConfigMap("m-later") }
        let list = try JSONValue(parsing: text)
        #expect(list.revision == revision.resourceVersion)
        #expect(list.names == (0..<4500).map { "m-\($0)" }.sorted())
        try await server.watch(maps + "?resourceVersion=0") { lines in
            for _ in 0..<4501 { #expect(try await lines.next()?["type"] == "ADDED") }
            _ = await server.send("DELETE", maps + "/m-later")
            try await lines.expect(["DELETED m-later"])
        }
    }

    @Test("A page with a selector is full if enough objects match, and the last one has no token")
    func fillsPagesWithSelector() async throws {
        let server = try await Server()
        for index in 0..<1300 {
            var object = configMap("m-\(1000 + index)", labels: ["rare": index % 400 == 0 ? "yes" : "no"])
            object["metadata", "namespace"] = "default"
            _ = try await server.store.put(
                "/default/core/configmaps/default/m-\(1000 + index)", object.encoded, expecting: .absent)
        }
        let selected = maps + "?labelSelector=rare=yes&limit=2"
        let first = await server.send("GET", selected).json
        #expect(first.names == ["m-1000", "m-1400"])
        let token = try #require(first["metadata", "continue"]?.stringValue)
        let second = await server.send("GET", selected + "&continue=\(token)").json
        #expect(second.names == ["m-1800", "m-2200"])
        #expect(second["metadata", "continue"] == nil)
    }
}
