import CorbelAPI
import Testing

@Suite("HostPool")
struct HostPoolTests {
    @Test("Active hosts are limited by the replicas and the hosts", arguments: [(-1, 0), (0, 0), (1, 1), (3, 2)])
    func activeHosts(replicas: Int, serving: Int) {
        let pool = HostPool(json: ["name": "workers", "hosts": ["a", "b"], "replicas": JSONValue(replicas)])
        #expect(pool.activeHosts == Array(["a", "b"].prefix(serving)))
    }

    @Test("No machine of a provider gets the name of a revoked one")
    func skipsRevokedNames() {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["pools": [["name": "w", "replicas": 3, "machineTemplate": ["image": "system"]]]]
        cluster.revokedHosts = ["metal", "shop-w-2"]
        #expect(cluster.provisionedHosts == ["shop-w-1", "shop-w-3", "shop-w-4"])
        #expect(cluster.retiredHosts == ["shop-w-2"])
    }
}
