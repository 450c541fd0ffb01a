import ClientConformance
import CorbelAPI
import Effects
import KubeClient
import Synchronization
import TestSupport
import Testing

@Suite("HTTP client", .timeLimit(.minutes(3)))
struct ClientConformanceTests {
    @Test(
        "The client conforms with known kinds and with discovered ones",
        arguments: [ResourceRegistry.hub, ResourceRegistry([])])
    func passesConformanceChecks(registry: ResourceRegistry) async throws {
        try await RunningHub.with { hub in
            try await hub.withClient(using: registry) { client in
                for check in ClientCheck.all {
                    do {
                        try await check.run(on: client)
                    } catch {
                        Issue.record("\(check): \(error)")
                    }
                }
            }
        }
    }

    @Test("A kind that the server does not serve is not found")
    func unservedKindIsNotFound() async throws {
        try await RunningHub.with { hub in
            try await hub.withClient(using: ResourceRegistry([])) { client in
                for kind in [GroupKind("", "Robot"), GroupKind("example.com", "Robot")] {
                    let error = await #expect(throws: StatusError.self) {
                        try await client.get(ObjectKey(kind, namespace: "default", name: "r2"))
                    }
                    #expect(error?.reason == .notFound)
                }
            }
        }
    }

    @Test("A kind is found again after another version has replaced the one that the server served")
    func rediscoversReplacedVersion() async throws {
        let served = Mutex("v1alpha1")
        let server = "https://site.example"
        let httpClient = ScriptedHTTPClient { call in
            let version = served.withLock { $0 }
            let group = "\(server)/apis/example.com"
            let document: JSONValue
            switch call.url {
            case group: document = ["versions": [["version": .string(version)]]]
            case "\(group)/\(version)":
                document = ["resources": [["name": "volumes", "kind": "Volume", "namespaced": true]]]
            case "\(group)/\(version)/namespaces/default/volumes/data": document = ["kind": "Volume"]
            default: return HTTPResponse(status: 404)
            }
            return HTTPResponse(status: 200, body: document.encoded)
        }
        let client = KubeClient(
            server: server, httpClient: httpClient, registry: ResourceRegistry([]), discoversKinds: true)
        let volume = ObjectKey(GroupKind("example.com", "Volume"), namespace: "default", name: "data")
        _ = try await client.get(volume)
        served.withLock { $0 = "v1alpha2" }
        #expect(try await client.get(volume).kind == "Volume")
    }
}
