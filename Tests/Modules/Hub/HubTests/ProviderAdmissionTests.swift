import APIServer
import CorbelAPI
import ResourceClient
import ResourceStore
import Testing

@testable import Hub

@Suite("Admission of clusters with a provider")
struct ProviderAdmissionTests {
    private static let template: JSONValue = ["image": "system", "network": "lan"]

    private let hub: any ResourceClient
    private let user: any ResourceClient

    init() async throws {
        let store = MemoryStore()
        let admission = ProviderAdmission(client: APIServer.inMemory(store: store).client(as: HubServer.systemUser))
        let server = APIServer.inMemory(plugins: [admission, ClusterAdmission()], store: store)
        hub = server.client(as: HubServer.systemUser)
        user = server.client(as: UserInfo(name: "ada", groups: [UserInfo.mastersGroup]))
        var cluster = EdgeCluster.sample()
        cluster.spec["infrastructure"] = [
            "provider": "Webhook", "endpoint": "https://a.example", "credentialsFrom": ["name": "a"],
        ]
        cluster.spec["pools"] = [
            ["name": "cp", "role": "control-plane", "replicas": 1, "machineTemplate": Self.template]
        ]
        _ = try await hub.create(Namespace(name: "default"), by: "test")
        _ = try await user.create(cluster, by: "test")
    }

    private static func pool(with key: String, _ value: JSONValue) -> JSONValue {
        var pool: JSONValue = ["name": "w", "role": "worker", "machineTemplate": template]
        pool[key] = value
        return ["pools": .array([pool])]
    }

    private static let changes: [(JSONValue, String)] = [
        (["infrastructure": .null], "field is immutable"),
        (["infrastructure": ["provider": "AWS"]], "leave its machines behind"),
        (["network": ["overlay": ["cidr": "100.64.0.0/24"]]], "remove spec.network.overlay"),
        (pool(with: "hosts", ["a"]), "either this, or hosts"),
        (pool(with: "minReplicas", 1), "both minReplicas and maxReplicas"),
        (pool(with: "autoscaling", [:]), "must limit autoscaling"),
    ]

    @Test("A change that would leak machines, or cannot work, is refused", arguments: changes)
    func refuses(spec: JSONValue, message: String) async {
        let error = await #expect(throws: StatusError.self) {
            _ = try await user.amend(EdgeCluster.sample().key, by: "test") { _ in ["spec": spec] }
        }
        #expect(error?.message.contains(message) == true)
    }

    @Test("Only the hub gives out the name of a machine, and only to an instance")
    func reservesNames() async throws {
        var host = EdgeHost(namespace: "default", name: "shop-cp-1")
        host.isApproved = true
        await #expect(throws: StatusError.self) { _ = try await hub.create(host, by: "test") }
        host.annotations = ["infrastructure.corbel.dev/instance": "vm"]
        await #expect(throws: StatusError.self) { _ = try await user.create(host, by: "test") }
        _ = try await hub.create(host, by: "test")
        host.name = "shop-cp-1-xkqpt"
        await #expect(throws: StatusError.self) { _ = try await user.create(host, by: "test") }
        host.name = "shop-cp-2"
        _ = try await user.create(host, by: "test")
    }
}
