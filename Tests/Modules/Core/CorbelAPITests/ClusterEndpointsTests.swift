import CorbelAPI
import Testing

@Suite("The change of a cluster's endpoint")
struct ClusterEndpointsTests {
    @Test(
        "One revision serves both endpoints, and the next only the new one",
        arguments: [
            ("a", ["a", "a"], ["", ""]), ("a", ["b", "b", "b"], ["b a", "b", "b"]),
            ("a", ["b", "a", "a"], ["b a", "a b", ""]), ("a", ["b", "c"], ["b a", "c b"]),
            ("", ["b", "b"], ["b", "b"]), ("a", ["", ""], ["- a", "-"]),
        ])
    func advances(first: String, wanted: [String], expected: [String]) {
        var cluster = EdgeCluster(namespace: "default", name: "shop")
        cluster.json["spec", "network", "controlPlaneEndpoint", "host"] = .string(first)
        cluster.firstEndpoint = cluster.network?.endpoint
        cluster.phase = .running
        var current: ClusterEndpoints?
        let served = wanted.map { host in
            cluster.json["spec", "network", "controlPlaneEndpoint", "host"] = .string(host)
            current = ClusterEndpoints.next(of: cluster, after: current)
            return (current?.served ?? []).map { $0.host ?? "-" }.joined(separator: " ")
        }
        #expect(served == expected)
    }
}
