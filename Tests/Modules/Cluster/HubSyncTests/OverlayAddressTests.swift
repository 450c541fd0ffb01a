import ControlLoop
import CorbelAPI
import HubSync
import Testing

@Suite("Overlay addresses")
struct OverlayAddressTests {
    @Test("Members keep their addresses, and a new host waits until it uses a free one")
    func assigns() {
        let hosts: [(name: String, reported: String, assigned: String?)] = [
            ("a-duplicate", "10.9.0.2", "10.9.0.2"), ("b-member", "10.9.0.2", "10.9.0.2"),
            ("c-forgotten", "10.9.0.3", nil), ("d-ready", "10.9.0.4", "10.9.0.4"), ("e-new", "192.0.2.5", nil),
            ("f-surplus", "192.0.2.6", nil),
        ]
        var cluster = EdgeCluster(namespace: "edge", name: "shop")
        cluster.pools = [HostPool { $0.hosts = hosts.map { $0.name } }]
        cluster.network = NetworkSpec(json: ["overlay": ["cidr": "10.9.0.0/29"]])
        cluster.network?.controlPlaneEndpoint = APIEndpoint { $0.host = "10.9.0.1" }
        cluster.members = ["b-member", "c-forgotten"]
        var snapshot = Snapshot([Unstructured(cluster)])
        for entry in hosts {
            var host = EdgeHost(namespace: "edge", name: entry.name)
            host.isApproved = true
            host.address = entry.reported
            host.consumerCluster = "shop"
            host.consumer?.overlayAddress = entry.assigned
            snapshot.insert(Unstructured(host))
        }
        var claims = HostClaims(of: cluster, in: snapshot)
        claims.assignOverlayAddresses(of: cluster, in: snapshot)
        let written = claims.toClaim.map { "\($0.name) \($0.consumer?.overlayAddress ?? "")" }
        #expect(written == ["a-duplicate 10.9.0.5", "c-forgotten 10.9.0.3", "e-new 10.9.0.6"])
        #expect(claims.claimed == ["b-member", "c-forgotten", "d-ready"])
        #expect(claims.waits.last?.message.contains("no free address for f-surplus") == true)
    }
}
