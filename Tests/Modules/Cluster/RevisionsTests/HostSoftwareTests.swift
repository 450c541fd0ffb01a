import CorbelAPI
import Testing

@testable import Revisions

@Suite("The software of hosts")
struct HostSoftwareTests {
    private static let debian: JSONValue = [
        "programs": ["containerd", "iscsiadm"], "containerd": "1.6.20", "kernelModules": ["dm_crypt"],
        "kernelHeaders": false,
    ]

    /// - Parameter agent: A host that makes the revision one for agent mode.
    private func software(
        _ version: String = "1.33.6", os: JSONValue = debian, containerd: String = "2.3.0", etcd: String = "3.6.5",
        etcdTag: String = "", needs: JSONValue = [:], agent: EdgeHost? = nil
    ) -> HostSoftware {
        var fixture = RevisionFixture()
        if agent != nil { fixture.image = AgentMode.systemURI }
        fixture["k8s"].packVersion = version
        fixture["k8s"].values = .tree("cluster.config.clusterConfiguration.etcd.local.imageTag", .string(etcdTag))
        fixture["csi"].values = .tree("pack.hostRequirements", needs)
        var revision = fixture.revision
        // As the hub stores it: the values of a layer with objects are in a blob.
        revision.layers = revision.layers.map { layer in
            var layer = layer
            layer.manifests = [Unstructured(ConfigMap(namespace: "default", name: layer.name))]
            return layer.detachingContent.layer
        }
        revision.kubernetesImage = "r/k8s:1"
        var kubernetes = ImageInventory(json: ["programs": ["kubectl"]])
        kubernetes.containerd = containerd.isEmpty ? nil : containerd
        kubernetes.etcd = etcd
        kubernetes.etcdTools = etcd
        return HostSoftware(
            of: revision, on: .amd64, inventories: ["r/ubuntu:1": ImageInventory(json: os), "r/k8s:1": kubernetes],
            hosts: agent.map { [$0] } ?? [])
    }

    private func expect(
        _ target: HostSoftware, after running: HostSoftware? = nil, _ starts: [String],
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        let lines = target.findings(after: running).map { $0.summary }
        let matches = lines.elementsEqual(starts) { $0.hasPrefix($1) }
        #expect(matches, "\(lines)", sourceLocation: sourceLocation)
    }

    @Test("Requirements are checked against the images, and reported with the change that breaks them")
    func requirements() {
        let needs: JSONValue = [
            "programs": ["iscsiadm", "kubectl", "lvm"], "kernelModules": ["dm-crypt", "rbd"], "kernelHeaders": true,
        ]
        let lacks = "blocks: the OS image r/ubuntu:1 lacks what the layer csi needs: program lvm"
        expect(software(needs: needs), after: software(), ["\(lacks), kernel module rbd, kernel headers"])
        expect(software(needs: needs), after: software(needs: needs), [])
        expect(
            software(os: ["programs": ["containerd", "iscsiadm"]], needs: needs),
            [lacks, "warning: the layer csi needs what the OS image r/ubuntu:1 does not record: kernel module dm"])
    }

    @Test(
        "A requirement that would have no effect is refused",
        arguments: [
            ("program", ["lvm"]), ("programs", "lvm"), ("programs", ["/sbin/lvm"]), ("kernelModules", [1]),
            ("kernelModules", JSONValue([String](repeating: "a", count: 101))), ("kernelHeaders", "yes"),
            ("memory", "8GB"), ("memory", 8), ("memory", "1e29"), ("memory", "nan"),
        ] as [(String, JSONValue)])
    func invalid(key: String, value: JSONValue) {
        let path = "pack.hostRequirements.\(key)"
        #expect(HostRequirements(values: .tree(path, value)).errors.map(\.field) == [path])
    }

    @Test("Memory and cgroups are checked for the layers that change, and on hosts that join")
    func machines() {
        let new = RevisionFixture().with {
            $0["k8s"].packVersion = "1.35.0"
            $0["csi"].values = .tree("pack.hostRequirements.memory", "8Gi")
        }
        func found(after old: RevisionFixture, mebibytes: Int64, cgroups: Int = 2, joining: Set<String> = []) -> Int {
            var host = EdgeHost(namespace: "default", name: "h1")
            host.inventory.memoryBytes = mebibytes << 20
            host.inventory.cgroupVersion = cgroups
            let planned = PlannedHost(name: "h1", pool: "all", role: .controlPlane)
            let plan = UpdatePlan(from: old.revision, to: new.revision, hosts: [planned], pools: ["all"])
            return Preflight(
                of: plan, to: new.revision, joining: joining,
                cluster: EdgeCluster(namespace: "default", name: "berlin"),
                hosts: [host], updates: [], revisions: [], now: Timestamp(seconds: 0)
            ).findings.count { $0.reason == .hostRequirementUnmet }
        }
        #expect(found(after: RevisionFixture(), mebibytes: 7800) == 0)
        #expect(found(after: RevisionFixture(), mebibytes: 4096, cgroups: 1) == 2)
        #expect(found(after: new, mebibytes: 4096) == 0)
        #expect(found(after: new, mebibytes: 4096, joining: ["h1"]) == 1)
    }

    @Test("What the packs need together has to fit on the hosts together", arguments: [(2000, 0), (2001, 1)])
    func checksResourcesOfPacks(millicores: Int, findings: Int) {
        var target = RevisionFixture().revision
        for index in 0...1 { target.layers[index].resources = PackResources { $0.millicores = millicores } }
        let hosts = ["h1", "h2"].map { name in
            var host = EdgeHost(namespace: "default", name: name)
            host.inventory.processors = 2
            return host
        }
        let planned = hosts.map { PlannedHost(name: $0.name, pool: "all", role: .controlPlane) }
        let plan = UpdatePlan(from: RevisionFixture().revision, to: target, hosts: planned, pools: ["all"])
        let preflight = Preflight(
            of: plan, to: target, cluster: EdgeCluster(namespace: "default", name: "berlin"), hosts: hosts, updates: [],
            revisions: [], now: Timestamp(seconds: 0))
        #expect(preflight.findings.count { $0.reason == .hostRequirementUnmet } == findings)
    }

    @Test(
        "containerd has to suit Kubernetes",
        arguments: [
            ("1.28.1", "", []), ("1.33.6", "", ["warning: containerd 1.6.20 of the OS image"]), ("1.33.6", "2.4.0", []),
            ("1.34.3", "2.1.3", []), ("1.34.3", "2.1.2", ["warning: containerd 2.1.2 of the Kubernetes image"]),
            ("1.35.0", "2.0.9", ["warning"]), ("1.37.0", "1.7.30", ["warning"]), ("1.38.0", "1.7.30", ["blocks"]),
        ] as [(String, String, [String])])
    func containerd(kubernetes: String, version: String, expected: [String]) {
        expect(software(kubernetes, containerd: version), expected)
    }

    @Test("containerd goes up one minor version, or from one long-term release to the next")
    func containerdSteps() {
        for from in ["1.7.28", "2.2.1", "2.3.4"] { expect(software(), after: software(containerd: from), []) }
        expect(software(), after: software(containerd: ""), ["warning: containerd 1.6.20 to 2.3.0 skips"])
        expect(software(), after: software(containerd: "2.4.0"), ["warning: containerd 2.4.0 to 2.3.0 restarts"])
    }

    @Test("An OS without containerd or without an inventory does not pass, and hosts in agent mode report theirs")
    func otherSystems() {
        expect(software(os: ["programs": []]), ["blocks: the OS image r/ubuntu:1 has no containerd"])
        expect(software(os: [:]), ["warning: the OS image r/ubuntu:1 is from an earlier release"])
        var host = EdgeHost(namespace: "default", name: "h1")
        host.inventory = HostInventory(json: ["architecture": "amd64", "containerdVersion": "1.7.24"])
        expect(software("1.38.0", containerd: "", agent: host), ["blocks: containerd 1.7.24 of h1"])
        expect(software("1.38.0", agent: host), [])
    }

    @Test(
        "etcd follows its upgrade guides",
        arguments: [
            ("3.5.21", "3.5.24", []), ("3.5.32", "3.6.5", ["warning: etcd goes from 3.5.32 to 3.6.5, and stays"]),
            ("3.5.24", "3.6.5", ["risk: etcd must run 3.5.32", "warning"]),
            ("3.6.8", "3.7.0", ["risk: etcd must run 3.6.11", "warning"]), ("3.5.32", "3.7.0", ["blocks"]),
            ("3.6.5", "3.5.32", ["blocks"]), ("3.5.24", "3.5.21", ["warning: etcd stays upgraded to 3.5.24"]),
            ("", "3.6.5", ["warning: etcd's version may change"]),
        ] as [(String, String, [String])])
    func etcd(from: String, to: String, expected: [String]) {
        expect(software("1.34.3", etcd: to), after: software(etcd: from), expected)
    }

    @Test("The layer's tag of etcd takes precedence over kubeadm's")
    func etcdTag() {
        expect(software("1.34.3"), after: software(etcd: "3.5.24", etcdTag: "v3.5.32"), ["warning: etcd goes"])
        expect(
            software("1.36.0", etcdTag: "3.5.32-0"),
            ["blocks: Kubernetes 1.36 cannot start etcd 3.5.32", "warning: the cluster will run etcd 3.5.32, but"])
    }

    @Test("Every version of the support matrix has an end of life, which passes with its last day")
    func endOfLife() throws {
        let last = try #require(Timestamp(rfc3339: "2027-02-28T23:59:59Z"))
        #expect(EndOfLife(ofKubernetes: "v1.35.2+k3s1", now: last)?.hasPassed == false)
        #expect(EndOfLife(ofKubernetes: "1.35.2", now: last + .seconds(1))?.hasPassed == true)
        #expect(EndOfLife(ofKubernetes: "2.35.0", now: last) == nil)
        for minor in SupportMatrix.rows.flatMap(\.minors) {
            #expect(EndOfLife(ofKubernetes: "1.\(minor).0", now: last) != nil)
        }
    }
}
