import CorbelAPI
import HostStateMachine
import Testing

@Suite("The files of site properties")
struct SiteFilesTests {
    private static let network = "/run/systemd/network/05-corbel-"
    private static let bonded: JSONValue = [
        "interfaces": [
            ["name": "b0", "dhcp": false, "bond": ["mode": "802.3ad", "ports": ["e0"]]],
            ["name": "v7", "vlan": ["id": 7, "link": "b0"], "addresses": ["192.0.2.7/24"], "gateway": "192.0.2.1"],
        ]
    ]

    /// Properties, and the lines that each of their files has among others, separated by `|`.
    private static let cases: [(JSONValue, [String: String])] = [
        (["proxy": [:], "ntpServers": []], [:]),
        (["ntpServers": ["a", "b"]], ["/run/systemd/timesyncd.conf.d/90-corbel.conf": "[Time]|NTP=a b"]),
        (
            ["nameservers": ["192.0.2.53"], "searchDomains": ["shop.example"]],
            ["/run/systemd/resolved.conf.d/90-corbel.conf": "[Resolve]|DNS=192.0.2.53|Domains=shop.example ~."]
        ),
        (
            ["proxy": ["httpProxy": "http://a:b@p:1", "noProxy": [".example"]]],
            [
                "/run/corbel/proxy.env": "HTTP_PROXY=http://a:b@p:1|HTTPS_PROXY=http://a:b@p:1|"
                    + "NO_PROXY=localhost,127.0.0.0/8,::1,.svc,.cluster.local,.example"
            ]
        ),
        (
            ["interfaces": [["name": "v7", "mtu": 1400, "vlan": ["id": 7, "link": "e0"]]]],
            [
                network + "v7.netdev": "Kind=vlan|Id=7", network + "v7.network": "MTUBytes=1400|DHCP=yes",
                network + "e0.network": "Name=e0|VLAN=v7|DHCP=yes",
            ]
        ),
        (
            bonded,
            [
                network + "b0.netdev": "Kind=bond|Mode=802.3ad", network + "e0.network": "Name=e0|Bond=b0",
                network + "b0.network": "RequiredForOnline=no|VLAN=v7|LinkLocalAddressing=no",
                network + "v7.netdev": "Id=7",
                network + "v7.network": "Address=192.0.2.7/24|Gateway=192.0.2.1|ConfigureWithoutCarrier=yes",
            ]
        ),
    ]

    @Test("Each property has its files, and only root reads the proxy's", arguments: cases)
    func renders(json: JSONValue, expected: [String: String]) {
        let files = SiteFiles(SiteProperties(json: json)).all
        #expect(files.map(\.path).sorted() == expected.keys.sorted())
        for file in files {
            let wanted = (expected[file.path] ?? "").split(separator: "|")
            #expect(file.text.split(separator: "\n").filter { wanted.contains($0) } == wanted, "\(file.text)")
            #expect(file.mode == (file.path.hasSuffix(".env") ? 0o600 : 0o644))
        }
    }

    @Test("A change touches only what differs, and removes what systemd-networkd would leave")
    func changes() {
        let old = SiteProperties(json: Self.bonded)
        let proxied = SiteProperties(json: ["proxy": ["httpProxy": "http://p"]]).laid(over: old)
        #expect(SiteChange(from: old, to: old).isEmpty)
        let proxy = SiteChange(from: old, to: proxied)
        #expect(proxy.files.map(\.path) == ["/run/corbel/proxy.env"] && proxy.services == ["containerd", "kubelet"])
        #expect(!proxy.reloadsNetwork && proxy.cleanUps.isEmpty && proxy.removedPaths.isEmpty)
        let port = SiteProperties(json: ["interfaces": [["name": "e0", "addresses": ["192.0.2.7/24"], "mtu": 9000]]])
        let unbonding = SiteChange(from: old, to: port)
        #expect(unbonding.cleanUps == [["link", "delete", "dev", "b0"], ["link", "delete", "dev", "v7"]])
        #expect(unbonding.reloadsNetwork && unbonding.removedPaths.count == 4 && unbonding.services.isEmpty)
        let cleanUps = SiteChange(from: port, to: SiteProperties()).cleanUps.map { $0.joined(separator: " ") }
        #expect(cleanUps == ["address delete 192.0.2.7/24 dev e0", "link set dev e0 mtu 1500"])
    }
}
