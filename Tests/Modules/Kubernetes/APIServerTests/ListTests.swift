import APIMachinery
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import APIServer

@Suite("Lists")
struct ListTests {
    private let maps = Server.configMaps

    @Test(
        "The updates of one cluster are read without those of the others",
        arguments: [("=shop-1", "shop-1-"), ("!=shop-1", ""), (" in (shop-1,shop-2)", ""), ("", "")])
    func narrowsToCluster(condition: String, start: String) throws {
        var query = ListQuery(definition: ClusterUpdate.definition, namespace: "default")
        query.labels = try LabelSelector(parsing: WellKnown.clusterName + condition)
        #expect(query.prefix.text == "/default/corbel.dev/clusterupdates/default/" + start)
    }

    @Test("All pages of a list show the same revision, whatever is written meanwhile")
    func pagesShareOneRevision() async throws {
        let server = try await Server()
        for index in 0..<5 { await server.createConfigMap("m-\(index)") }
        let first = await server.send("GET", maps + "?limit=2").json
        #expect(first["metadata", "remainingItemCount"] == 3)
        await server.createConfigMap("m-9")
        _ = await server.send("DELETE", maps + "/m-2")
        var names = first.names
        var token = first["metadata", "continue"]?.stringValue
        while let next = token {
            let page = await server.send("GET", maps + "?limit=2&continue=\(next)").json
            #expect(page.revision == first.revision)
            names += page.names
            token = page["metadata", "continue"]?.stringValue
        }
        #expect(names == ["m-0", "m-1", "m-2", "m-3", "m-4"])
    }

    @Test("A page expires when its revision is compacted, and a foreign token is rejected")
    func compactionExpiresContinueToken() async throws {
        let server = try await Server()
        for index in 0..<3 { await server.createConfigMap("m-\(index)") }
        let token = await server.send("GET", maps + "?limit=1").json["metadata", "continue"]?.stringValue ?? ""
        await server.createConfigMap("later")
        try await server.store.compact(try await server.store.currentRevision())
        let response = await server.send("GET", maps + "?limit=1&continue=\(token)")
        #expect((response.status, response.reason) == (410, "Expired"))
        let rest = response.json["metadata", "continue"]?.stringValue ?? ""
        let page = await server.send("GET", maps + "?limit=1&continue=\(rest)").json
        #expect((page.names, page["metadata", "remainingItemCount"]) == (["m-1"], 1))
        #expect(await server.send("GET", maps + "?continue=abcd").status == 400)
    }

    @Test("A list by labels decodes only the objects that have them")
    func decodesOnlySelectedObjects() async throws {
        let server = try await Server()
        await server.createConfigMap("intact", labels: ["tier": "one"])
        let damaged = #"{"metadata":{"labels":{"tier":"two"},"name":"damaged"},"data":"#
        _ = try await server.store.put(
            "/default/core/configmaps/default/damaged", Array(damaged.utf8), expecting: .absent)
        #expect(await server.send("GET", maps + "?labelSelector=tier=one").json.names == ["intact"])
        #expect(await server.send("GET", maps + "?labelSelector=tier=two").status == 500)
    }

    @Test("Pages of large objects end early, and a whole list of them is streamed")
    func largeObjectsEndPagesEarly() async throws {
        let server = try await Server()
        let names = (10..<22).map { "m-\($0)" }
        let text = String(repeating: "x", count: 1 << 20)
        for name in names { await server.createConfigMap(name, ["text": text], labels: ["a": "b"]) }
        for (selector, isCounted) in [("", true), ("&labelSelector=a=b", false)] {
            let first = await server.send("GET", maps + "?limit=500" + selector).json
            let token = try #require(first["metadata", "continue"]?.stringValue)
            let second = await server.send("GET", maps + "?limit=500&continue=\(token)" + selector).json
            #expect(first.names.count < 10 && first.names + second.names == names)
            #expect(first["metadata", "remainingItemCount"] == (isCounted ? JSONValue(second.names.count) : nil))
            #expect(second["metadata", "continue"] == nil)
        }
        #expect(try JSONValue(parsing: try await server.stream(maps) {}).names == names)
        let partial = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
        #expect(try JSONValue(parsing: try await server.stream(maps, accept: partial) {}).names == names)
        let table = "application/json;as=Table;v=v1;g=meta.k8s.io"
        let rows = try JSONValue(parsing: try await server.stream(maps, accept: table) {})["rows"]?.arrayValue ?? []
        #expect(rows.compactMap { $0["object", "metadata", "name"]?.stringValue } == names)
    }

    @Test("Lists with a selector do not count the remaining items")
    func selectorOmitsRemainingCount() async throws {
        let server = try await Server()
        for index in 0..<3 { await server.createConfigMap("m-\(index)", labels: ["a": "b"]) }
        let page = await server.send("GET", maps + "?limit=1&labelSelector=a=b").json
        #expect(page["metadata", "remainingItemCount"] == nil)
        #expect(page["metadata", "continue"] != nil)
    }

    @Test(
        "Query parameters of a list",
        arguments: [
            ("resourceVersion=0", 200, ["a", "b"]), ("resourceVersion=FIRST", 200, ["a", "b"]),
            ("resourceVersion=FIRST&resourceVersionMatch=NotOlderThan", 200, ["a", "b"]),
            ("resourceVersion=FIRST&resourceVersionMatch=Exact", 200, ["a"]),
            ("resourceVersion=0&resourceVersionMatch=Exact", 422, []), ("resourceVersionMatch=Exact", 422, []),
            ("resourceVersion=FIRST&limit=5", 200, ["a"]), ("resourceVersion=0&limit=5", 200, ["a", "b"]),
            ("resourceVersion=0&resourceVersionMatch=Later", 422, []), ("resourceVersion=999999", 504, []),
            ("resourceVersion=x", 400, []), ("limit=-1", 400, []), ("limit=x", 400, []),
            ("labelSelector=a in", 400, []), ("fieldSelector=data.k=1", 400, []),
            ("fieldSelector=metadata.name=b", 200, ["b"]), ("fieldSelector=metadata.name!=b", 200, ["a"]),
            ("labelSelector=only=b", 200, ["b"]),
        ])
    func appliesQueryParameters(query: String, status: Int, names: [String]) async throws {
        let server = try await Server()
        let first = await server.createConfigMap("a").json.revision
        await server.createConfigMap("b", labels: ["only": "b"])
        let response = await server.send("GET", maps + "?" + query.replacing("FIRST", with: first))
        #expect(response.status == status, "\(response.json)")
        if status == 200 { #expect(response.json.names == names) }
    }

    @Test("Lists across all namespaces, and of a missing namespace")
    func listsAcrossNamespaces() async throws {
        let server = try await Server()
        _ = try await server.client.create(Namespace(name: "other"), by: "test")
        await server.createConfigMap("a")
        _ = await server.send("POST", "/api/v1/namespaces/other/configmaps", configMap("b"))
        #expect(await server.send("GET", "/api/v1/configmaps").json.names == ["a", "b"])
        let missing = await server.send("GET", "/api/v1/namespaces/missing/configmaps")
        #expect((missing.status, missing.json.names) == (200, []))
    }

    @Test("Tables for kubectl, and metadata alone on request")
    func servesTablesAndMetadata() async throws {
        let server = try await Server()
        await server.createConfigMap("a", ["k": "1"])
        let table = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json"
        for path in [maps, maps + "/a"] {
            let response = await server.send("GET", path, accept: table).json
            #expect(response["kind"] == "Table")
            #expect(response["rows"]?.arrayValue?.count == 1)
            #expect(response["columnDefinitions"]?.arrayValue?.first?["name"] == "Name")
            #expect(response["rows"]?.arrayValue?.first?["object", "kind"] == "PartialObjectMetadata")
        }
        let whole = await server.send("GET", maps + "?includeObject=Object", accept: table).json
        #expect(whole["rows"]?.arrayValue?.first?["object", "data"] == ["k": "1"])
        #expect(await server.send("GET", maps + "?includeObject=Half", accept: table).status == 400)
        let partial = "application/json;as=PartialObjectMetadataList;v=v1;g=meta.k8s.io"
        let list = await server.send("GET", maps, accept: partial).json
        #expect(list["kind"] == "PartialObjectMetadataList")
        #expect(list["items"]?.arrayValue?.first?["data"] == nil)
        #expect(list.names == ["a"])
        #expect(await server.send("GET", maps, accept: "application/json;as=Picture;v=v1;g=meta.k8s.io").status == 406)
    }
}
