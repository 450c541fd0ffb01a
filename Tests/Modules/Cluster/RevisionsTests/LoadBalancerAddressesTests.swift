import CorbelAPI
import Revisions
import Testing

@Suite("The addresses for load balancers")
struct LoadBalancerAddressesTests {
    private func findings(_ entry: String, hosts: [String] = ["a", "b"], members: [String] = []) -> [Finding] {
        var pool = Unstructured(json: ["apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool"])
        pool.json["spec", "addresses"] = JSONValue([entry])
        var fixture = RevisionFixture()
        fixture["metallb"].manifests = [pool]
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        cluster.pools = [HostPool(json: ["name": "control-plane", "hosts": JSONValue(hosts)])]
        cluster.json["spec", "network"] = ["controlPlaneEndpoint": ["host": "192.0.2.10"], "podCIDR": "10.1.0.0/16"]
        let registered = hosts.enumerated().map { index, name in
            var host = EdgeHost(name: name)
            host.address = "192.0.2.\(101 + index)"
            host.consumerCluster = members.contains(name) ? cluster.name : nil
            return host
        }
        let running = LoadBalancerAddresses(of: members.isEmpty ? nil : fixture.revision)
        return LoadBalancerAddresses(of: fixture.revision).findings(in: cluster, hosts: registered, after: running)
    }

    @Test(
        "Free addresses are accepted",
        arguments: ["192.0.2.11-192.0.2.100", "192.0.2.9 - 192.0.2.9", "192.0.2.16/28", "fd00::1-fd00::9", "::/0"])
    func accepts(entry: String) { #expect(findings(entry).isEmpty) }

    @Test(
        "Other addresses block the change that adds them",
        arguments: [
            ("192.0.2.10-192.0.2.19", "the API server"), ("192.0.2.0/28", "the API server"),
            ("192.0.2.20-192.0.2.101", "address of a"), ("192.0.2.50-192.0.3.1", "address of a"),
            ("10.1.2.0/24", "podCIDR"), ("192.0.2.29-192.0.2.20", "ascending"), ("192.0.2.20-29", "ascending"),
            ("192.0.2.20", "CIDR"), ("192.0.2.20-fd00::1", "range"), ("192.0.2.20/33", "CIDR"), ("", "range"),
            ("10.0.0.0/15", "podCIDR"), ("10.0.0.1-10.2.0.1", "podCIDR"), ("10.1.255.255-10.2.0.1", "podCIDR"),
            ("127.0.0.0/24", "reserved"), ("224.0.0.0/24", "reserved"), ("255.255.255.255/32", "reserved"),
            ("223.255.255.1-224.0.0.1", "reserved"), ("0.0.0.0/32", "reserved"), ("ff02::1-ff02::9", "reserved"),
        ])
    func refuses(entry: String, reason: String) throws {
        let finding = try #require(findings(entry).first)
        #expect(finding.severity == .blocks && finding.message.contains(reason))
        #expect(findings(entry, members: ["a", "b"]).first?.severity == .warns)
    }

    @Test("A host cannot join if that makes a conflict")
    func joining() {
        #expect(findings("192.0.2.103/32", hosts: ["a", "b", "c"], members: ["a", "b"]).first?.severity == .blocks)
        #expect(findings("192.0.2.101/32", members: ["a"]).first?.severity == .blocks)
    }

    @Test("A single host may give its own address to Services")
    func singleHost() { #expect(findings("192.0.2.101/32", hosts: ["a"]).isEmpty) }
}
