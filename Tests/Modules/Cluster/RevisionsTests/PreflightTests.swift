import CorbelAPI
import Testing

@testable import Revisions

@Suite("Preflight checks")
struct PreflightTests {
    private static let now = Timestamp(seconds: 1_800_000_000)
    private static let digest = "sha256:" + String(repeating: "a", count: 64)

    /// A healthy cluster with its hosts and past updates, in which a test changes single values.
    private struct Site {
        var controlPlane = ["m1", "m2", "m3"]
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        var hosts: [EdgeHost] = []
        var updates: [ClusterUpdate] = []
        var workers = ["w1"]
        var isPatch = false
        /// Whether the change also has another version of the pod network.
        var changesNetwork = false
        /// Whether the change is another version of Kubernetes, and no other system.
        var isUpgrade = false
        /// Whether the cluster does not exist yet.
        var isNew = false
        var joining: Set<String> = []
        var imageBytes: Int64?
        var lacksImage = false
        var lacksKubernetes = false

        init() {
            cluster.spec = ["network": ["controlPlaneEndpoint": ["host": "192.0.2.10"]]]
            hosts = (controlPlane + ["w1"]).map { name in
                var host = EdgeHost(namespace: "default", name: name)
                host.isApproved = true
                host.set(Condition(.reachable, .isTrue, reason: "HeartbeatReceived"), now: now)
                host.json["status", "certificateExpires"] = .string((now + .seconds(30 * 86_400)).rfc3339)
                return host
            }
        }

        mutating func change(_ name: String, _ body: (inout EdgeHost) -> Void) {
            hosts = hosts.map { host in
                var changed = host
                if host.name == name { body(&changed) }
                return changed
            }
        }

        mutating func report(_ reason: String, level: String = "Yellow") {
            cluster.json["status", "health", "reasons"] = [
                ["level": .string(level), "reason": .string(reason), "message": "as reported"]
            ]
        }

        var targetName: String { RevisionFixture().with { $0["os"].packVersion = "2.2.0" }.revision.name }

        var preflight: Preflight {
            let old = RevisionFixture().revision
            var new = RevisionFixture().with { fixture in
                if changesNetwork { fixture["cni"].packVersion = "1.18.5" }
                if isPatch {
                    fixture["metallb"].packVersion = "0.16.0"
                } else if isUpgrade {
                    fixture["k8s"].packVersion = "1.33.7"
                } else {
                    fixture["os"].packVersion = "2.2.0"
                }
            }.revision
            new.json["spec", "os", "image"] = .string("r/ubuntu:2@\(digest)")
            let hosts = controlPlane.map { PlannedHost(name: $0, pool: "masters", role: .controlPlane) }
            let plan = UpdatePlan(
                from: isNew ? nil : old, to: new,
                hosts: hosts + workers.map { PlannedHost(name: $0, pool: "tills", role: .worker) },
                pools: ["masters", "tills"])
            return Preflight(
                of: plan, to: new, joining: joining, cluster: cluster, hosts: self.hosts, updates: updates,
                revisions: [old, new], imageBytes: imageBytes, lacksImage: lacksImage,
                lacksKubernetesImage: lacksKubernetes, now: now)
        }

        /// The findings as `reason` or `reason host`, with a leading `!` if they block.
        var findings: [String] {
            let preflight = preflight
            #expect(preflight.findings.allSatisfy { !$0.message.isEmpty && !$0.remedy.isEmpty })
            #expect(preflight.json.arrayValue?.count == preflight.findings.count)
            #expect(preflight.text.isEmpty == preflight.findings.isEmpty)
            return preflight.findings.map { finding in
                let mark = finding.severity == .blocks ? "!" : ""
                return mark + (finding.reason?.rawValue ?? "") + (finding.host.map { " \($0)" } ?? "")
            }
        }
    }

    private func findings(_ modify: (inout Site) -> Void) -> [String] {
        var site = Site()
        modify(&site)
        return site.findings
    }

    @Test("A healthy cluster has no findings")
    func healthyClusterHasNoFindings() { #expect(findings { _ in } == []) }

    @Test("Hosts that are unreachable, unknown, in maintenance or about to lose their certificate are reported")
    func reportsHostProblems() {
        let unreachable = Condition(.reachable, .isFalse, reason: "HeartbeatMissing")
        #expect(findings { $0.change("w1") { $0.set(unreachable, now: Self.now) } } == ["HostUnreachable w1"])
        #expect(findings { $0.hosts.removeAll { $0.name == "m2" } } == ["HostNotRegistered m2"])
        #expect(findings { $0.change("m1") { $0.isInMaintenance = true } } == ["!HostInMaintenance m1"])
        let soon = (Self.now + .seconds(3600)).rfc3339
        let expiring = findings { $0.change("m3") { $0.json["status", "certificateExpires"] = .string(soon) } }
        #expect(expiring == ["CertificateExpires m3"])
    }

    @Test(
        "A joining host whose address is within the range of the pods or the services blocks",
        arguments: [("10.1.2.3", true), ("fd00::5", true), ("100.64.64.9", true), ("10.2.0.1", false)])
    func reportsAddressConflicts(address: String, conflicts: Bool) {
        let found = findings { site in
            site.joining = ["w1"]
            site.cluster.json["spec", "network", "podCIDR"] = "10.1.0.0/16,fd00::/56"
            site.change("w1") { $0.address = address }
        }
        #expect(found == (conflicts ? ["!AddressConflict w1"] : []))
    }

    @Test(
        "A member gets another address, unless that is taken, of another family, or comes with an OS image",
        arguments: [
            ("192.0.2.21", false, "after an etcd snapshot"), ("192.0.2.10", false, "but the endpoint has"),
            ("192.0.2.12", false, "but m2 has"), ("fd00::21", false, "another IP family"),
            ("192.0.2.21", true, "also changes its OS image"),
        ])
    func checksNewAddresses(address: String, changesImage: Bool, fact: String) throws {
        var site = Site()
        site.cluster.spec["pools"] = [["name": "m", "role": "control-plane", "hosts": ["m1", "m2", "m3"]]]
        for (name, own) in [("m1", "192.0.2.11"), ("m2", "192.0.2.12")] {
            site.change(name) { host in
                host.address = own
                host.siteStatus.isMember = true
            }
        }
        var old = RevisionFixture().revision
        var new = RevisionFixture().with { if changesImage { $0["os"].packVersion = "2.2.0" } }.revision
        old.settings.hosts = [.init(json: ["name": "m1", "site": ["properties": ["nodeAddresses": ["192.0.2.11"]]]])]
        new.settings.hosts = old.settings.hosts
        new.settings.hosts[0].site.properties.nodeAddresses = [address]
        let hosts = site.controlPlane.map { PlannedHost(name: $0, pool: "m", role: .controlPlane) }
        let plan = UpdatePlan(from: old, to: new, hosts: hosts, pools: ["m"])
        let findings = Preflight.addressChanges(of: site.hosts, by: plan, to: new, in: site.cluster)
        try #require(findings.map(\.host) == ["m1"])
        #expect(findings[0].message.contains(fact))
        #expect((findings[0].severity == .blocks) == findings[0].message.contains(", but "))
    }

    @Test(
        "A joining host whose static address is the endpoint or another host's blocks",
        arguments: [("192.0.2.10", true), ("192.0.2.11", true), ("192.0.2.12", false)])
    func reportsStaticAddresses(address: String, conflicts: Bool) {
        let found = findings { site in
            site.joining = ["w1"]
            site.cluster.spec["pools"] = [["name": "m", "role": "control-plane", "hosts": ["m1", "m2", "m3"]]]
            for (name, own) in [("m1", "192.0.2.11"), ("w1", address)] {
                site.change(name) { $0.spec["site"] = ["interfaces": [["name": "e", "addresses": ["\(own)/24"]]]] }
            }
        }
        #expect(found == (conflicts ? ["!AddressConflict w1"] : []))
    }

    private static let endpoints: [(String, Finding.Severity?)] = [
        ("192.0.2.10", nil), ("2001:db8::10", nil), ("api.example", nil), ("192.0.2.11", .blocks),
        ("2001:db8:0::11", .blocks), ("192.0.2.0", .blocks), ("192.0.2.127", .blocks), ("192.0.2.1", .blocks),
        ("2001:db8::", .blocks), ("192.0.2.200", .risks), ("198.51.100.10", .risks), ("fd00::1", .risks),
    ]

    @Test("An endpoint must fit the hosts' networks, but holds up no running cluster", arguments: endpoints)
    func checksEndpoint(endpoint: String, severity: Finding.Severity?) {
        func address(_ text: JSONValue, _ length: JSONValue) -> JSONValue {
            ["scope": "global", "local": text, "prefixlen": length]
        }
        let own = [address("192.0.2.11", 25), address("192.0.2.10", 32), address("2001:db8::11", 64)]
        let interfaces: [JSONValue] = [
            ["ifname": "e0", "addr_info": .array(own)], ["ifname": "e1", "addr_info": [address("198.51.100.11", 24)]],
        ]
        var site = Site()
        site.cluster.spec["network"] = ["controlPlaneEndpoint": ["host": .string(endpoint)]]
        site.change("m1") {
            $0.address = "192.0.2.11"
            $0.inventory.networks = HostNetwork.all(
                interfaces: interfaces, routes: [["dev": "e0", "gateway": "192.0.2.1"]])
        }
        func found() -> Finding.Severity? { site.preflight.findings.first { $0.reason == .addressConflict }?.severity }
        #expect(found() == severity.map { _ in Finding.Severity.warns })
        site.isNew = true
        #expect(found() == severity)
        site.controlPlane = ["m1"]
        #expect(found() == (endpoint.hasSuffix("11") ? nil : severity))
    }

    @Test(
        "A joining host needs an address that its nodeAddresses select",
        arguments: [("192.0.2.11", false), ("192.0.2.0/24", false), ("192.0.2.111", true), ("198.51.100.0/24", true)])
    func checksNodeAddresses(wanted: String, isMissing: Bool) {
        let interfaces: JSONValue = [["name": "e0", "addresses": ["192.0.2.11/24"]]]
        var host = EdgeHost(namespace: "site", name: "m1")
        host.spec["site"] = ["nodeAddresses": [.string(wanted)], "interfaces": interfaces]
        #expect((Preflight.missingNodeAddress(of: host) != nil) == isMissing)
    }

    @Test("With fencing, a host without a BMC of its own gets a warning")
    func reportsUnavailableFencing() {
        var site = Site()
        site.cluster.spec["fencing"] = ["enabled": true]
        site.cluster.spec["pools"] = [["name": "m", "role": "control-plane", "hosts": ["m1", "m2", "m3", "w1"]]]
        for (name, address) in [("m1", "https://a"), ("m2", "https://b"), ("m3", "https://b")] {
            site.change(name) { $0.spec["bmc"] = ["address": .string(address)] }
        }
        #expect(site.preflight.findings.filter { $0.reason == .fencingUnavailable }.map(\.host) == ["m2", "m3", "w1"])
    }

    @Test("An unreachable host blocks if it exhausts its pool's maxUnavailable and its site reports it too")
    func unreachableHostBlocks() {
        func found(_ host: String, maxUnavailable: Int = 1, _ reason: String = "HostUnreachable") -> [String] {
            findings { site in
                site.workers = ["w1", "w2", "w3"]
                for name in ["w2", "w3"] { site.hosts.append(EdgeHost(namespace: "default", name: name)) }
                site.cluster.json["spec", "pools"] = [
                    ["name": "tills", "role": "worker", "maxUnavailable": JSONValue(maxUnavailable)]
                ]
                site.report(reason)
                site.change(host) {
                    $0.set(Condition(.reachable, .isFalse, reason: "HeartbeatMissing"), now: Self.now)
                }
            }
        }
        #expect(found("w2") == ["!HostUnreachable w2"])
        #expect(found("w2", maxUnavailable: 2) == ["HostUnreachable w2"])
        #expect(found("m2") == ["!HostUnreachable m2"])
        #expect(found("w2", "ResourceThreshold") == ["HostUnreachable w2"], "its site still reaches it")
    }

    @Test("A host that cannot join is found before its cluster is created or grows")
    func reportsHostsThatCannotJoin() {
        let cases: [(found: String, (inout EdgeHost) -> Void)] = [
            ("!HostInUse w1", { $0.consumerCluster = "paris" }), ("!HostNotApproved w1", { $0.isApproved = false }),
        ]
        for isNew in [true, false] {
            func findings(_ modify: (inout Site) -> Void) -> [String] {
                self.findings { site in
                    (site.isNew, site.isPatch) = (isNew, !isNew)
                    site.joining = isNew ? ["m1", "m2", "m3", "w1"] : ["w1"]
                    modify(&site)
                }
            }
            #expect(findings { _ in } == [])
            #expect(findings { $0.change("w1") { $0.consumerCluster = "berlin" } } == [])
            #expect(findings { $0.hosts.removeAll { $0.name == "w1" } } == ["!HostNotRegistered w1"])
            for (found, modify) in cases { #expect(findings { $0.change("w1", modify) } == [found]) }
        }
    }

    @Test("A change that takes hosts down says when the next maintenance window opens")
    func reportsNextWindow() {
        var site = Site()
        #expect(site.preflight.window == nil)
        // It is Friday, 08:00.
        site.cluster.json["spec", "update"] = ["windows": [["days": ["Sun"], "start": "02:00", "duration": "4h"]]]
        #expect(site.findings == [], "a closed window is not a finding")
        #expect(site.preflight.window?.opensAt.rfc3339 == "2027-01-17T02:00:00Z")
        #expect(site.preflight.window?.text.hasSuffix("opens on Sun 2027-01-17 at 02:00 (UTC)") == true)
        site.isPatch = true
        #expect(site.preflight.window == nil, "it only replaces pods")
        (site.isPatch, site.isNew) = (false, true)
        #expect(site.preflight.window == nil, "a new cluster need not wait")
    }

    @Test("The remedy for a revoked host is not another approval, which would be refused")
    func explainsRevokedHost() {
        var site = Site()
        (site.isPatch, site.joining) = (true, ["w1"])
        site.change("w1") { $0.spec["revoked"] = true }
        let remedy = "name another host in the pool, or clear spec.revoked of w1"
        #expect(site.preflight.findings.map(\.remedy) == [remedy])
    }

    @Test("An image that is too large for a host's slot or free space blocks")
    func checksDiskSpace() {
        func found(_ bytes: Int64, _ inventory: JSONValue) -> [String] {
            findings { site in
                site.imageBytes = bytes
                site.change("w1") { $0.json["status", "inventory"] = inventory }
            }
        }
        #expect(found(4_000_000_000, ["slotBytes": 4_000_000_000, "imageRoomBytes": 4_000_000_000]) == [])
        #expect(found(4_000_000_001, ["slotBytes": 4_000_000_000]) == ["!DiskTooSmall w1"])
        #expect(found(4_000_000_001, ["imageRoomBytes": 4_000_000_000]) == ["!DiskTooSmall w1"])
        #expect(found(4_000_000_001, [:]) == [], "an unreported size does not block")
        let patched = findings { site in
            (site.isPatch, site.imageBytes) = (true, 5_000_000_000)
            site.change("w1") { $0.json["status", "inventory"] = ["slotBytes": 1] }
        }
        #expect(patched == [], "no host downloads the image")
    }

    @Test("An image that the hub does not have blocks if a host has to download it")
    func checksImage() {
        #expect(findings { $0.lacksImage = true } == ["!ImageMissing"])
        #expect(findings { ($0.lacksImage, $0.isPatch) = (true, true) } == [])
        let joins = findings { ($0.lacksImage, $0.isPatch, $0.joining) = (true, true, ["w1"]) }
        #expect(joins == ["!ImageMissing"])
        #expect(findings { ($0.lacksKubernetes, $0.isUpgrade) = (true, true) } == ["!KubernetesImageMissing"])
        #expect(findings { ($0.lacksKubernetes, $0.isPatch) = (true, true) } == [])
        let present = findings { site in
            site.lacksImage = true
            for name in ["m1", "m2", "m3", "w1"] {
                site.change(name) { $0.json["status", "os"] = ["digest": .string(Self.digest)] }
            }
        }
        #expect(present == [])
    }

    @Test("A missing endpoint for several control-plane hosts is reported while it can still be added")
    func reportsMissingEndpoint() {
        #expect(findings { $0.cluster.spec["network"] = nil } == ["EndpointMissing"])
        let provisioning = findings {
            $0.cluster.spec["network"] = nil
            $0.cluster.phase = .provisioning
        }
        #expect(provisioning == [])
        #expect(findings { ($0.cluster.spec["network"], $0.controlPlane) = (nil, ["m1"]) } == [])
    }

    @Test("A quorum at risk blocks, and so does a paused cluster")
    func reportsClusterProblems() {
        #expect(findings { $0.report("DatastoreMemberUnhealthy") } == ["!QuorumAtRisk"])
        #expect(findings { $0.controlPlane = ["m1", "m2"] } == ["!QuorumAtRisk"])
        #expect(findings { $0.controlPlane = ["m1"] } == [], "the plan itself names the downtime")
        #expect(findings { $0.cluster.spec["paused"] = true } == ["!ClusterPaused"])
        #expect(findings { $0.report("SiteUnreachable", level: "Unknown") } == ["HealthUnknown"])
        #expect(findings { $0.report("ResourceThreshold", level: "Red") } == ["DiskFull"])
        #expect(findings { $0.report("ResourceThreshold") } == [])
        #expect(findings { $0.report("CrashLoopBackOff") } == ["ClusterUnhealthy"])
        let layers = findings {
            $0.isPatch = true
            $0.cluster.spec["paused"] = true
        }
        #expect(layers == ["!ClusterPaused"], "a paused cluster also blocks a change of layers")
    }

    @Test("A broken pod network is a risk to an update that reaches its layer only after the hosts")
    func reportsBrokenPodNetwork() {
        for changesHosts in [true, false] {
            var site = Site()
            site.isPatch = !changesHosts
            site.changesNetwork = true
            site.cluster.json["status", "health", "reasons"] = [
                ["level": "Yellow", "reason": "LayerNotReady", "message": "as reported", "layer": "cni"]
            ]
            #expect(site.preflight.findings.map { $0.severity } == [changesHosts ? .risks : .warns])
        }
    }

    @Test("A version that failed on a host is reported there, unless the cluster caused the failure")
    func reportsEarlierRollback() {
        func past(_ phase: String, _ cause: String, isUpgrade: Bool = false) -> [String] {
            findings { site in
                site.isUpgrade = isUpgrade
                var update = ClusterUpdate(namespace: "default", name: "earlier")
                update.spec = ["clusterName": "berlin", "toRevision": "berlin-1-2-bbbbbbbbbb"]
                update.json["status", "hosts"] = [
                    ["name": "m2", "phase": .string(phase), "cause": .string(cause)]
                ]
                site.updates = [update]
            }
        }
        #expect(past("Reverted", "Host") == ["!RolledBackBefore m2"])
        #expect(past("Reverted", "Cluster") == [])
        #expect(past("Done", "Host") == [])
        #expect(past("Reverted", "Host", isUpgrade: true) == ["RolledBackBefore m2"], "another attempt may succeed")
        #expect(past("Done", "Host", isUpgrade: true) == [])
    }

    @Test("An operating system that a host has installed since it failed there does not block")
    func forgetsRollbackAfterSuccess() {
        func found(_ phases: [String]) -> [String] {
            findings { site in
                // The names of updates say nothing about their order.
                site.updates = phases.enumerated().map { index, phase in
                    var update = ClusterUpdate(namespace: "default", name: "update-\(9 - index)")
                    update.spec = ["clusterName": "berlin", "toRevision": "berlin-1-2-bbbbbbbbbb"]
                    update.json["status"] = [
                        "startedAt": .string((Self.now + .seconds(60 * index)).rfc3339),
                        "hosts": [["name": "m2", "phase": .string(phase), "cause": "Host"]],
                    ]
                    return update
                }.reversed()
            }
        }
        #expect(found(["Reverted", "Done"]) == [])
        #expect(found(["Done", "Reverted"]) == ["!RolledBackBefore m2"])
    }

    @Test("A change that touches no host has no findings on hosts")
    func skipsHostsForWorkloadChange() {
        let found = findings {
            $0.isPatch = true
            $0.hosts = []
        }
        #expect(found == [])
    }

    @Test("A Kubernetes certificate that expires before the update finishes is reported")
    func reportsExpiringKubernetesCertificate() {
        func found(_ lifetime: Duration, forecastHours: Int = 0) -> [String] {
            var site = Site()
            let end = Self.now + lifetime
            site.cluster.json["status", "certificates"] = [
                "host": "m2", "name": "apiserver", "expires": .string(end.rfc3339),
            ]
            var update = ClusterUpdate(namespace: "default", name: "u1")
            let target = site.targetName
            update.json["spec", "toRevision"] = .string(target)
            let seconds = JSONValue(forecastHours * 3600)
            update.json["spec", "forecast"] = [
                "toRevision": .string(target), "safe": true,
                "totalSeconds": ["typical": seconds, "atLeast": seconds, "atMost": seconds],
            ]
            site.updates = [update]
            return site.findings
        }
        #expect(found(.seconds(86_400 * 40)) == [])
        #expect(found(.seconds(86_400 * 2)) == [])
        #expect(found(.seconds(3600)) == ["CertificateExpires m2"])
        #expect(found(.seconds(86_400 * 2), forecastHours: 49) == ["CertificateExpires m2"])
    }

    @Test("An OS upgrade lists the changed files that it neither keeps nor makes persistent")
    func discardedFiles() {
        var site = Site()
        site.change("m1") { $0.inventory.discardedFiles = ["/etc/ceph/keyring", "/etc/cephfs"] }
        #expect(
            site.preflight.findings.filter { $0.reason == .filesDiscarded }.map(\.summary) == [
                "warning: the new OS image discards what was changed on m1 in /etc/ceph/keyring, /etc/cephfs"
            ])
        var target = RevisionFixture().revision
        target.layers[0].values["pack", "persistentPaths"] = ["/etc/ceph"]
        #expect(Preflight.discardedFiles(on: site.hosts[0], by: target)?.message.hasSuffix("m1 in /etc/cephfs") == true)
        site.isUpgrade = true
        #expect(!site.preflight.findings.contains { $0.reason == .filesDiscarded })
    }
}
