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

    private static let server: JSONValue = [
        "ethernets": [
            "a": ["match": ["macaddress": "00:00:5e:00:53:01"], "set-name": "lan0"],
            "b": ["match": ["path": "pci-0000:3b:00.0"]],
        ],
        "bonds": [
            "b0": [
                "interfaces": ["a", "b"], "mtu": 9000,
                "parameters": ["mode": "active-backup", "primary": "a", "up-delay": 200],
            ]
        ],
        "vlans": ["v7": ["id": 7, "link": "b0"]],
        "bridges": [
            "br0": [
                "interfaces": ["v7"], "addresses": ["192.0.2.7/24"], "parameters": ["forward-delay": 4],
                "routes": [["to": "default", "via": "192.0.2.1", "metric": 5]],
            ]
        ],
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
            ["network": server],
            [
                network + "a.link": "PermanentMACAddress=00:00:5e:00:53:01|Name=lan0",
                network + "a.network": "PermanentMACAddress=00:00:5e:00:53:01|Bond=b0|PrimarySlave=yes",
                network + "b.network": "Path=pci-0000:3b:00.0|Bond=b0",
                network + "b0.netdev": "Mode=active-backup|MIIMonitorSec=100ms|UpDelaySec=200ms",
                network + "b0.network": "MTUBytes=9000|VLAN=v7", network + "v7.netdev": "Id=7",
                network + "v7.network": "Bridge=br0", network + "br0.netdev": "Kind=bridge|STP=true|ForwardDelaySec=4s",
                network + "br0.network": "Address=192.0.2.7/24|Destination=0.0.0.0/0|Gateway=192.0.2.1|Metric=5",
            ]
        ),
        (
            ["network": ["ethernets": ["e0": ["dhcp4": true, "nameservers": ["addresses": ["192.0.2.53"]]]]]],
            [network + "e0.network": "DNS=192.0.2.53|[DHCP]|RouteMetric=100|UseMTU=yes"]
        ),
        (
            ["interfaces": [["name": "e0", "nameservers": ["192.0.2.53"]]]],
            [network + "e0.network": "Domains=~.|[DHCPv4]|UseDNS=no"]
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

    @Test("The two forms of a network replace each other, and a bridge outlives a change of its ports")
    func netplan() {
        let (short, old) = (SiteProperties(json: Self.bonded), SiteProperties(json: ["network": Self.server]))
        #expect(short.laid(over: old) == short && old.laid(over: short) == old)
        #expect(old.problems(at: "site", allowsCredentials: false).isEmpty)
        var next = old
        next.json["network", "bridges", "br0", "interfaces"] = ["b0"]
        next.json["network", "bridges", "br0", "routes"] = nil
        let cleanUps = SiteChange(from: old, to: next).cleanUps.map { $0.joined(separator: " ") }
        #expect(cleanUps == ["link set dev v7 nomaster", "route delete default via 192.0.2.1 dev br0"])

        func port(_ path: String) -> SiteProperties {
            let device: JSONValue = [
                "match": ["path": .string(path)], "addresses": ["192.0.2.7/24"], "macaddress": "00:00:5e:00:53:09",
            ]
            return SiteProperties(json: ["network": ["ethernets": ["a": device]]])
        }
        let moved = SiteChange(from: port("pci-1"), to: port("pci-2"))
        #expect(moved.cleanUps == [["address", "delete", "192.0.2.7/24", "dev", "a"]] && moved.restoredPorts == ["a"])
    }

    @Test("A network of Corbel 0.1.0 gets netplan's defaults only in a trial", arguments: [true, false])
    func keepsLegacyDefaults(isFromUserData: Bool) {
        let site = SiteProperties(json: ["network": ["ethernets": ["e0": ["dhcp4": true]]]])
        let own = isFromUserData ? site : SiteProperties()
        var record = SiteRecord()
        if !isFromUserData { record.confirmed.own = site }
        #expect(SiteRecord(json: record.json).legacyNetwork(over: own) == nil)
        record = SiteRecord(json: SiteRecord(json: ["confirmed": record.confirmed.json]).json)
        func hasMetric(_ files: [HostFile]) -> Bool { files.contains { $0.text.contains("RouteMetric=100") } }
        #expect(!hasMetric(SiteFiles(site, legacy: record.legacyNetwork(over: own)).all))

        var edited = site
        edited.json["network", "version"] = 2
        var trial = SiteTrial(record, own: own, address: "192.0.2.11")
        let events: [SiteTrial.Event] = [.edited(edited, isMember: false), .failed("no route")]
        let metrics = events.flatMap { trial.handle($0, now: .zero) }.compactMap { action -> Bool? in
            switch action {
            case .apply(let change), .undo(let change): change.reloadsNetwork ? hasMetric(change.files) : nil
            default: nil
            }
        }
        #expect(metrics == [true, false])
    }

    @Test("A parameter of another bond mode only warns")
    func warns() {
        var site = SiteProperties(json: ["network": Self.server])
        site.json[path: ["network", "bonds", "b0", "parameters", "lacp-rate"]] = "fast"
        #expect(site.problems(at: "site", allowsCredentials: false).isEmpty)
        let expected = "n.bonds.b0.parameters.lacp-rate: has an effect only in the mode 802.3ad"
        #expect(site.network.warnings(at: "n") == [expected])
    }

    private static let mistakes: [(String, JSONValue, String)] = [
        ("wifis.w0", [:], "does not support"), ("ethernets.a.dhcp4-overrides.hostname", "a\nB=1", "DNS name"),
        ("ethernets.a.dhcp6-overrides.use-domains", "a\nB=1", "or route"),
        ("bonds.b0.parameters", ["gratuitous-arp": 1, "gratuitious-arp": 2], "same setting"),
        ("bonds.b0.parameters.primary", "c", "one of"),
        ("bonds.b0.parameters.up-delay", "1\nX=1", "a time"), ("bonds.b0.interfaces", ["a", "c"], "the ethernets"),
        ("bridges.br0.interfaces", ["a"], "also be a port"), ("vlans.v7.mtu", 9100, "at most 9000"),
        ("vlans.v7.link", "a", "in no bond"), ("vlans.v7.link", "br0", "itself"),
        ("bridges.br0.addresses", ["192.0.2.0/24"], "a host's"),
        ("bridges.br0.addresses", ["192.0.2.255/24"], "a host's"),
        ("bridges.br0.addresses", ["224.0.0.1/4"], "a host's"), ("bridges.lo", [:], "loopback"),
        ("bridges.br1", ["addresses": ["192.0.2.7/24"]], "also be one of"),
        ("bridges.br1", ["addresses": ["2001:db8::1/64"], "mtu": 576], "1280"),
        ("bridges.br0.macaddress", "ff:ff:ff:ff:ff:ff", "unicast"), ("bridges.br0.parameters.max-age", "1s", "6 to 40"),
        ("bonds.b0.parameters.mii-monitor-interval", 0, "no effect"),
        ("bonds.b0.parameters", ["mode": "802.3ad", "min-links": 5], "at most 2"),
        ("ethernets.b.match.macaddress", "00:00:5E:00:53:01", "must differ"),
        ("vlans.v7.dhcp4", true, "port of br0"),
        ("ethernets.b.match", [:], "set macaddress"), ("ethernets.b.match.path", "a\nB=1", "wildcards"),
        ("ethernets.a.match.macaddress", "00:00", "MAC address"), ("ethernets.a.set-name", "b0", "same name"),
        ("bridges.br0.routes", [["to": "default", "via": "10.0.0.1"]], "on-link"),
        ("bridges.br0.routes", [["to": "::/0", "via": "192.0.2.1"]], "IPv4 and IPv6"),
    ]

    @Test("A network that cannot work is refused", arguments: mistakes)
    func refuses(path: String, value: JSONValue, expected: String) {
        var network = Self.server
        network[path: path.split(separator: ".").map(String.init)] = value
        let problems = SiteProperties(json: ["network": network]).problems(at: "site", allowsCredentials: false)
        #expect(problems.contains { $0.description.contains(expected) }, "\(problems)")
    }
}
