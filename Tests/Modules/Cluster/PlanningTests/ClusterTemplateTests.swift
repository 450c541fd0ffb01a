import CorbelAPI
import Planning
import Testing

@Suite struct ClusterTemplateTests {
    @Test(
        "A cluster from a template has a witness of its own",
        arguments: [("c", "z"), (nil, nil)] as [(String?, String?)])
    func witness(original: String?, expected: String?) throws {
        var cluster = EdgeCluster(namespace: "north", name: "shop")
        cluster.spec["pools"] = [["name": "main", "role": "control-plane", "hosts": ["a", "b", "c"]]]
        cluster.pools[0].witness = original
        let pools = try ClusterTemplate(name: "shops", like: cluster).pools(with: ["x", "y", "z"])
        #expect(pools.map { $0.witness } == [expected])
    }
}
