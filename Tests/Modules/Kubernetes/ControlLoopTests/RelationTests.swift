import ControlLoop
import CorbelAPI
import Testing

@Suite("Relations")
struct RelationTests {
    private func host(_ name: String, of cluster: String, in namespace: String = "site") -> Unstructured {
        var host = EdgeHost(namespace: namespace, name: name)
        host.consumerCluster = cluster
        return Unstructured(host)
    }

    @Test("A cluster's hosts are found in order after every change, with or without an index", arguments: [0, 300])
    func followsChanges(others: Int) {
        var snapshot = Snapshot([host("c", of: "shop"), host("d", of: "shop", in: "other")])
        func names(_ cluster: String) -> [String] {
            snapshot.list(EdgeHost.self, namespace: "site", with: .cluster, cluster).map { $0.name }
        }
        for number in 0..<others { snapshot.insert(host("h\(number)", of: "c\(number)")) }
        for name in ["b", "a", "a"] { snapshot.insert(host(name, of: "shop")) }
        #expect(names("shop") == ["a", "b", "c"])
        snapshot.insert(host("b", of: "till"))
        snapshot.remove(EdgeHost.key(namespace: "site", name: "a"))
        snapshot.insert(host("a", of: "till"))
        #expect(names("shop") == ["c"])
        #expect(names("till") == ["a", "b"])
    }

    @Test("A cluster that names a host twice is found once", arguments: [2, 300])
    func findsClusterOfHost(count: Int) {
        var snapshot = Snapshot()
        for number in 0..<count {
            var cluster = EdgeCluster(namespace: "site", name: "c\(number)")
            cluster.members = ["h\(number)"]
            cluster.pendingReset = ["h\(number)"]
            snapshot.insert(Unstructured(cluster))
        }
        let found: [String] = snapshot.list(EdgeCluster.self, namespace: "site", with: .host, "h1").map { $0.name }
        #expect(found == ["c1"])
    }
}
