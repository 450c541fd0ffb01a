import APIMachinery
import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@Suite("Kinds as CustomResourceDefinitions", .timeLimit(.minutes(1)))
struct ServedDefinitionTests {
    private let definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"

    @Test("Every Cluster API kind names the version of its contract and the stored version")
    func labelsContractVersion() async throws {
        let server = try await Server()
        let partial = "application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io"
        for (name, version) in [
            ("clusters.cluster.x-k8s.io", "v1beta2"), ("hostclusters.infrastructure.cluster.x-k8s.io", "v1beta1"),
            ("edgecontrolplanes.controlplane.cluster.x-k8s.io", "v1beta1"),
        ] {
            let metadata = await server.send("GET", "\(definitions)/\(name)", accept: partial)
            #expect(metadata.json["kind"] == "PartialObjectMetadata")
            #expect(metadata.object.labels == ["cluster.x-k8s.io/v1beta2": version])
            let object = await server.send("GET", "\(definitions)/\(name)").object
            let versions = object.spec["versions"]?.arrayValue ?? []
            #expect(versions.map { $0["name"] } == [.string(version)])
            #expect(versions.first?["storage"] == true)
            #expect(object.isTrue(.established))
        }
        #expect(await server.send("GET", definitions + "/edgehosts.corbel.dev").object.labels.isEmpty)
        #expect(await server.send("GET", definitions + "/secrets.").status == 404)
    }

    @Test("Definitions can be listed, selected, printed and watched like other resources")
    func definitionsAreReadable() async throws {
        let server = try await Server()
        let list = await server.send("GET", definitions).json
        #expect(list.names.contains("edgehosts.corbel.dev") && list.names == list.names.sorted())
        let selected = await server.send("GET", definitions + "?labelSelector=cluster.x-k8s.io/v1beta2&limit=3").json
        let suffixes = ["cluster.x-k8s.io", "infrastructure.corbel.dev"]
        #expect(
            !selected.names.isEmpty && selected.names.allSatisfy { name in suffixes.contains { name.hasSuffix($0) } })
        let table = await server.send("GET", definitions, accept: "application/json;as=Table;v=v1;g=meta.k8s.io").json
        #expect((table["columnDefinitions"]?.arrayValue ?? []).map { $0["name"] } == ["Name", "Created At"])
        try await server.watch(definitions + "?fieldSelector=metadata.name=packs.corbel.dev") { lines in
            try await lines.expect(["ADDED packs.corbel.dev"])
        }
    }

    @Test("A watch that started with an older server expires, so that the client lists again")
    func watchFromOlderServerExpires() async throws {
        let server = try await Server()
        let revision = await server.send("GET", definitions).json.revision
        #expect(revision == (await server.send("GET", "/api/v1/namespaces").json.revision))
        await server.createConfigMap("a")
        let later = await server.send("GET", Server.configMaps).json.revision
        #expect(await server.send("GET", definitions + "?resourceVersion=\(later)").json.revision == later)
        let older = (Int(revision) ?? 0) - 1
        try await server.watch(definitions + "?resourceVersion=\(older)") { lines in
            try await lines.expect(["ERROR Expired", "END"])
        }
    }

    @Test(
        "Definitions cannot be written",
        arguments: [
            ("POST", ""), ("DELETE", ""), ("PUT", "/packs.corbel.dev"), ("PATCH", "/packs.corbel.dev"),
            ("DELETE", "/packs.corbel.dev"), ("PUT", "/packs.corbel.dev/status"),
        ])
    func definitionsAreReadOnly(method: String, path: String) async throws {
        let server = try await Server()
        let response = await server.send(method, definitions + path, [:])
        #expect((response.status, response.reason) == (405, "MethodNotAllowed"))
        #expect(response.message.contains("is read-only"))
        let key = CustomResourceDefinition.key(name: "packs.corbel.dev")
        await #expect(throws: StatusError.self) { try await server.client.delete(key, DeleteOptions()) }
    }

    @Test("Discovery lists definitions as read-only, and clusterctl finds no machine pools")
    func discoveryListsReadOnlyVerbs() async throws {
        let server = try await Server()
        let list = await server.send("GET", "/apis/apiextensions.k8s.io/v1").json
        #expect(list["resources"]?.arrayValue?.first?["verbs"] == ["get", "list", "watch"])
        let pools = await server.send("GET", "/apis/cluster.x-k8s.io/v1beta2/namespaces/default/machinepools")
        #expect((pools.status, pools.json["kind"], pools.json.names) == (200, "MachinePoolList", []))
    }

    @Test("The Service for the API is where kubectl and Kubernetes' tests expect it")
    func servesKubernetesService() async throws {
        let server = try await Server()
        let services = "/api/v1/namespaces/default/services"
        let service = await server.send("GET", services + "/kubernetes")
        #expect((service.status, service.json["spec", "clusterIP"]) == (200, "None"))
        #expect(await server.send("GET", "/api/v1/services").json.names == ["kubernetes"])
        #expect(await server.send("GET", "/api/v1/namespaces/kube-system/services").json.names == [])
        #expect(await server.send("POST", services, [:]).status == 405)
        #expect(await server.send("GET", "/api/v1/nodes").json["items"] == [])
    }
}
