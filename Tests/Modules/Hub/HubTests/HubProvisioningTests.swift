import APIServer
import CorbelAPI
import Effects
import EffectsLinux
import Hub
import Providers
import Provisioning
import ResourceClient
import ResourceStore
import TestSupport
import Testing

@Suite("Virtual machines at a hub", .timeLimit(.minutes(3)))
struct HubProvisioningTests {
    /// Its machines never boot.
    private actor FakeProvider: MachineProvider {
        private(set) var requests: [InstanceRequest] = []
        private var instances: [Instance] = []
        /// Gets the number of instances whenever they are listed, which is how each pass starts.
        private let listings: AsyncStream<Int>.Continuation

        init(listings: AsyncStream<Int>.Continuation) { self.listings = listings }

        func check(_ template: InstanceTemplate) {}

        func create(_ request: InstanceRequest) {
            requests.append(request)
            instances.append(Instance(id: request.name, name: request.name, power: .on))
        }

        func find(owner: String) -> [Instance] {
            listings.yield(instances.count)
            return instances.filter { $0.name.hasPrefix(owner) }
        }

        func delete(_ instance: Instance) { instances.removeAll { $0 == instance } }
    }

    @Test("The hub creates only the first machine, and deletes it with its cluster")
    func createsAndDeletes() async throws {
        let (listings, continuation) = AsyncStream.makeStream(of: Int.self)
        let provider = FakeProvider(listings: continuation)
        try await Self.serve(provider) { client in
            try await Self.addProfile(with: client)
            let key = try await Self.addCluster(with: client)
            var passes = 0
            for await count in listings where count > 0 {
                passes += 1
                if passes == 2 { break }
            }
            let cluster = EdgeCluster(try await client.get(key))
            let recorded: [String] = cluster.instances.map { $0.name }

            try await client.delete(key)
            for await count in listings where count == 0 { break }
            let requests = await provider.requests
            let names: [String] = requests.map { $0.name }
            #expect(names.count == 1 && names == recorded)
            let userData = requests.first?.userData ?? ""
            #expect(userData.contains("hub.example") && userData.contains("shop-cp-1"))
        }
    }

    private static func serve(
        _ provider: FakeProvider, _ body: @escaping @Sendable (any ResourceClient) async throws -> Void
    ) async throws {
        let store = MemoryStore()
        let client: any ResourceClient = APIServer.inMemory(store: store).client(as: HubServer.systemUser)
        let access = ProviderAccess(time: SystemClock()) { _, credentials in
            guard credentials["token"] == "secret" else { throw ProviderError(.unauthorized, "the token is wrong") }
            return provider
        }
        _ = try await client.create(Namespace(name: "default"), by: "test")
        try await ScratchDirectory.with { directory in
            // The hub creates no machine unless it knows its own name and port.
            try await LoopbackPorts.with(1) { ports in
                try await RunningHub.serve(
                    from: directory + "/data", port: ports[0], alternativeNames: ["hub.example"], store: store,
                    providers: access
                ) { _ in try await body(client) }
            }
        }
    }

    private static func addProfile(with client: any ResourceClient) async throws {
        let image = "registry.example/edge:1@sha256:" + String(repeating: "0", count: 64)
        let packs: [(String, String, String)] = [
            ("os", "1.0.0", "options: {system: {uri: '\(image)'}}"),
            ("k8s", "1.33.6", "metricsServer: {enabled: false}"), ("cni", "1.0.0", ""),
        ]
        var layers: [JSONValue] = []
        for (layer, version, values) in packs {
            let reference: JSONValue = ["name": .string("edge-\(layer)"), "version": .string(version)]
            var pack = Pack(namespace: "default", name: "edge-\(layer)-\(version)")
            pack.spec = reference
            pack.spec["layer"] = .string(layer)
            pack.spec["values"] = .string(values)
            _ = try await client.create(pack, by: "test")
            layers.append(["name": .string(layer), "type": .string(layer), "pack": reference])
        }
        var profile = ClusterProfile(namespace: "default", name: "base")
        profile.spec = ["profileName": "base", "type": "infra", "version": "1.0.0", "layers": .array(layers)]
        _ = try await client.create(profile, by: "test")
    }

    private static func addCluster(with client: any ResourceClient) async throws -> ObjectKey {
        var secret = Secret(namespace: "default", name: "provider")
        secret.encodedData = ["token": Base64.encode(Array("secret".utf8))]
        _ = try await client.create(secret, by: "test")
        let template: JSONValue = ["image": "system", "network": "lan"]
        var cluster = EdgeCluster.sample()
        cluster.spec["infrastructure"] = [
            "provider": "Webhook", "endpoint": "https://provider.example", "credentialsFrom": ["name": "provider"],
        ]
        cluster.spec["network"] = ["controlPlaneEndpoint": ["host": "192.0.2.10"]]
        cluster.spec["pools"] = [
            ["name": "cp", "role": "control-plane", "replicas": 3, "machineTemplate": template],
            ["name": "workers", "role": "worker", "replicas": 1, "machineTemplate": template],
        ]
        return try await client.create(cluster, by: "test").key
    }
}
