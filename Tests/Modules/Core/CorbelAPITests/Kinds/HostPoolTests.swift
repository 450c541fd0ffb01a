import CorbelAPI
import Testing

@Suite("HostPool")
struct HostPoolTests {
    @Test("Active hosts are limited by the replicas and the hosts", arguments: [(-1, 0), (0, 0), (1, 1), (3, 2)])
    func activeHosts(replicas: Int, serving: Int) {
        let pool = HostPool(json: ["name": "workers", "hosts": ["a", "b"], "replicas": JSONValue(replicas)])
        #expect(pool.activeHosts == Array(["a", "b"].prefix(serving)))
    }

    private static var provisioned: EdgeCluster {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.spec = ["pools": [["name": "w", "replicas": 3, "machineTemplate": ["image": "system"]]]]
        cluster.claimedPools = cluster.hostPools
        return cluster
    }

    @Test("Each successor of a provider's host gets a new name, at the same position")
    func retiresNames() {
        var cluster = Self.provisioned
        var names: Set = ["shop-w-2"]
        for round in 1...20 {
            let former = cluster.provisionedHosts[1]
            cluster.retire(former, now: Timestamp(seconds: 0))
            let hosts = cluster.provisionedHosts
            #expect(hosts.map(EdgeCluster.position) == ["shop-w-1", "shop-w-2", "shop-w-3"])
            #expect(cluster.acceptedPools.first?.hosts == hosts)
            names.insert(hosts[1])
            #expect(names.count == round + 1 && cluster.isRetired(former) && !cluster.isRetired(hosts[1]))
            cluster.retire(former, now: Timestamp(seconds: 1))
            #expect(cluster.provisionedHosts == hosts)
        }
    }

    @Test("After a restore, only kept hosts have their former names, also once the pool has grown")
    func retiresAllOthers() {
        var cluster = Self.provisioned
        cluster.infrastructure = InfrastructureSpec()
        cluster.retireAllHosts(except: ["shop-w-2"], now: Timestamp(seconds: 0))
        cluster.spec["pools"] = [["name": "w", "replicas": 4, "machineTemplate": ["image": "system"]]]
        #expect((1...4).map { cluster.isRetired("shop-w-\($0)") } == [true, false, true, true])
        #expect(cluster.provisionedHosts.map(EdgeCluster.position) == (1...4).map { "shop-w-\($0)" })
    }

    @Test("A site cannot claim another host as a successor", arguments: ["metal", "shop-w-1-xkqpt", "shop-w-2-store"])
    func ignoresForeignName(name: String) {
        var cluster = Self.provisioned
        cluster.renamedHosts = ["shop-w-2": name]
        #expect(cluster.provisionedHosts == ["shop-w-1", "shop-w-2", "shop-w-3"])
    }
}
