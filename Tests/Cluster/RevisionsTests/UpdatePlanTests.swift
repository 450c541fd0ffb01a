import CorbelAPI
import Revisions
import Testing

@Suite("Update plan")
struct UpdatePlanTests {
    private let fixture = RevisionFixture()
    private let hosts = [
        RolloutHost(name: "w-1", pool: "workers", role: .worker),
        RolloutHost(name: "cp-1", pool: "cp", role: .controlPlane, isEtcdLeader: true),
        RolloutHost(name: "gpu-1", pool: "gpu", role: .worker),
        RolloutHost(name: "cp-3", pool: "cp", role: .controlPlane),
        RolloutHost(name: "cp-2", pool: "cp", role: .controlPlane),
        RolloutHost(name: "w-0", pool: "workers", role: .worker),
    ]

    private func plan(hosts: [RolloutHost]? = nil, _ change: (inout RevisionFixture) -> Void) -> UpdatePlan {
        UpdatePlan(
            from: fixture.revision, to: fixture.with(change).revision, hosts: hosts ?? self.hosts,
            pools: ["cp", "gpu", "workers"])
    }

    @Test("The control plane goes first, with etcd's leader last, and then the pools in order")
    func order() {
        let expected = ["cp-2", "cp-3", "cp-1", "gpu-1", "w-0", "w-1"]
        #expect(rolloutOrder(hosts, pools: ["cp", "gpu", "workers"]).map(\.name) == expected)
        #expect(rolloutOrder(hosts.reversed(), pools: ["cp", "gpu", "workers"]).map(\.name) == expected)
        #expect(rolloutOrder(hosts, pools: ["workers"]).map(\.name) == ["cp-2", "cp-3", "cp-1", "w-0", "w-1", "gpu-1"])
    }

    @Test("A host's impact is the highest of the changes that touch hosts")
    func hostImpact() {
        let mixed = plan {
            $0["k8s"].values = ["cluster": ["a": 1]]
            $0["os"].values = ["stages": ["boot": [1], "reconcile": [2]], "pack": ["drainPods": "auto"]]
            $0["metallb"].values = ["b": 1]
        }
        #expect(mixed.impact == .reboot)
        #expect(mixed.hosts.map(\.impact) == Array(repeating: .reboot, count: 6))
        let touched = mixed.diff.changes.map { (change: RevisionChange) in mixed.hosts(touchedBy: change).count }
        #expect(touched == [0, 6, 6, 6, 0])
        let workloads = plan { $0["metallb"].values = ["b": 1] }
        #expect(workloads.impact == .workloadRollout)
        #expect(workloads.hosts.allSatisfy { $0.impact == .noOp })
    }

    @Test("The plan reports what cannot be undone")
    func irreversible() {
        #expect(plan { $0["k8s"].packVersion = "1.33.7" }.irreversible.isEmpty)
        #expect(plan { $0["k8s"].packVersion = "1.34.0" }.irreversible.map { $0.contains("etcd snapshot") } == [true])
        #expect(plan { $0["csi"].packVersion = "3.6.0" }.irreversible.map { $0.contains("newer format") } == [true])
        #expect(plan { $0.layers.removeLast() }.irreversible.map { $0.contains("pruned") } == [true])
        #expect(plan { $0["os"].packVersion = "2.2.0" }.irreversible.isEmpty)
    }

    @Test("The plan reports objects that a renamed layer no longer has", arguments: [true, false])
    func renamed(isKept: Bool) {
        let map = Unstructured(json: ["apiVersion": "v1", "kind": "ConfigMap", "metadata": ["name": "a"]])
        let old = fixture.with { $0["metallb"].manifests = [map] }
        let new = old.with {
            $0["metallb"].manifests = isKept ? [map] : []
            $0["metallb"].name = "balancer"
        }
        let plan = UpdatePlan(from: old.revision, to: new.revision, hosts: hosts, pools: ["cp", "gpu", "workers"])
        #expect(plan.irreversible.map { $0.hasPrefix("Layer metallb is removed") } == (isKept ? [] : [true]))
    }

    @Test("The plan reports downtime only for a single control-plane host")
    func downtime() {
        let single = [hosts[1]]
        #expect(
            plan(hosts: single) { $0["os"].packVersion = "2.2.0" }.downtime?.contains("so are all workloads") == true)
        #expect(
            plan(hosts: [hosts[1], hosts[0]]) { $0["os"].packVersion = "2.2.0" }.downtime?.contains("workloads")
                == false)
        #expect(plan(hosts: single) { $0["metallb"].values = ["a": 1] }.downtime == nil)
        #expect(plan { $0["os"].packVersion = "2.2.0" }.downtime == nil)
    }

    @Test("The plan for a new cluster adds every layer")
    func creation() {
        let plan = UpdatePlan(from: nil, to: fixture.revision, hosts: hosts, pools: [])
        #expect(plan.diff.layers.allSatisfy { $0.kind == .added })
        #expect(
            plan.diff.changes.map(\.rule.id) == ["created", "created", "layer-added", "layer-added", "layer-added"])
        #expect(plan.fromRevision == nil && plan.hasChanges && plan.downtime == nil)
    }

    @Test("The JSON has the impact, rule and hosts of each change, and is read back from a ClusterUpdate")
    func json() {
        let plan = plan { $0["os"].values = ["options": ["system": ["registry": "r2"]]] }
        let json = plan.json
        #expect(json["impact"] == "Repave")
        #expect(json["layers"]?.arrayValue?.count == 1)
        let change = json["layers"]?.arrayValue?.first?["changes"]?.arrayValue?.first
        #expect(change?["path"] == "options.system.registry")
        #expect(change?["rule", "id"] == "system-uri")
        #expect(change?["hosts"] == ["cp-2", "cp-3", "cp-1", "gpu-1", "w-0", "w-1"])
        #expect(change?["from"] == nil && change?["to"] == "r2")
        var update = ClusterUpdate(namespace: "default", name: "u")
        update.plan = json
        #expect(update.plannedImpact == .repave)
        #expect(update.plannedHosts.map(\.host.name) == plan.hosts.map(\.host.name))
    }

    @Test("Human-readable text of a plan")
    func text() {
        let one = UpdatePlan(
            from: fixture.revision,
            to: fixture.with {
                $0["os"].packVersion = "2.2.0"
                $0["metallb"].values = ["speaker": ["logLevel": "debug"]]
            }.revision, hosts: [hosts[1]], pools: ["cp"],
            warnings: [ProfileWarning("UnlistedNetwork", "Cilium is not listed")])
        #expect(
            one.text == """
                Cluster berlin: berlin-1-1-aaaaaaaaaa -> berlin-1-2-bbbbbbbbbb
                Impact: Repave, every host is repaved, the control plane first

                ~ os (os, profile infrastructure): Repave
                    version: 2.1.0 -> 2.2.0
                        Repave, all hosts; rule os-version (another version of the operating-system pack: hosts \
                write it to the other slot, then reboot)
                ~ metallb (addon, profile infrastructure): WorkloadRollout
                    speaker.logLevel: none -> debug
                        WorkloadRollout, no host; rule pack-value (a value of a pack: pods restart)

                Hosts, in order:
                    1. cp-1 (control-plane, pool cp): Repave

                Warnings:
                    Cilium is not listed

                Downtime:
                    cp-1 is the only control-plane host: the API server is down during its \
                Repave, and so are all workloads

                """)
        #expect(plan { _ in }.text.contains("No changes to what its hosts run."))
    }
}

@Suite("Starting points of an update")
struct UpdateOriginsTests {
    private let fixture = RevisionFixture()

    /// Returns a revision with its own operating system version. Higher numbers are later.
    private func revision(_ number: Int) -> ClusterRevision {
        var revision = fixture.with { $0["os"].packVersion = "2.\(number).0" }.revision
        revision.name = "r\(number)"
        revision.json["spec", "sequence"] = JSONValue(number)
        return revision
    }

    private func update(
        to number: Int, _ phase: ClusterUpdate.Phase, done: [String], begun: Bool = true
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: "r\(number)")
        update.toRevision = "r\(number)"
        update.phase = phase
        if begun { update.json["status", "startedAt"] = "2026-01-01T00:00:00Z" }
        let hosts = ["a", "b", "c"].map { host -> JSONValue in
            ["name": .string(host), "phase": done.contains(host) ? "Done" : "Failed"]
        }
        update.json["status", "hosts"] = .array(hosts)
        return update
    }

    private func origins(_ updates: [ClusterUpdate]) -> UpdateOrigins {
        UpdateOrigins(current: "r1", revisions: [revision(1), revision(2), revision(3)], updates: updates)
    }

    private func names(_ origins: UpdateOrigins) -> [String?] {
        [origins.start?.name] + ["a", "b", "c"].map { origins.revision(of: $0)?.name }
    }

    @Test("Every host runs the cluster's revision unless a rollout stopped halfway")
    func plain() {
        #expect(names(origins([])) == ["r1", "r1", "r1", "r1"])
        #expect(names(origins([update(to: 2, .completed, done: ["a"])])) == ["r1", "r1", "r1", "r1"])
        #expect(names(origins([update(to: 2, .superseded, done: ["a"], begun: false)])) == ["r1", "r1", "r1", "r1"])
    }

    @Test(
        "Rollouts that stop halfway leave hosts on different revisions",
        arguments: [
            ClusterUpdate.Phase.halted, .aborted, .superseded,
        ])
    func halfway(phase: ClusterUpdate.Phase) {
        let first = update(to: 2, phase, done: ["a", "b"])
        #expect(names(origins([first])) == ["r2", "r2", "r2", "r1"])
        #expect(names(origins([update(to: 3, .halted, done: ["b"]), first])) == ["r3", "r2", "r3", "r1"])
    }

    @Test("The newest Kubernetes version is the highest one among the serving hosts")
    func newestKubernetes() {
        var next = revision(2)
        next.json["spec", "kubernetesVersion"] = "1.34.1"
        let origins = UpdateOrigins(
            current: "r1", revisions: [revision(1), next], updates: [update(to: 2, .halted, done: ["a"])])
        func newest(_ hosts: [String]) -> String? {
            let hosts = hosts.map { RolloutHost(name: $0, pool: "cp", role: .controlPlane) }
            return origins.newestKubernetes(on: hosts)?.description
        }
        #expect(newest(["a", "b"]) == "1.34.1")
        #expect(newest(["b", "c"]) == "1.33.6")
        #expect(newest([]) == nil)
    }

    @Test("The plan has the impact on each host, and includes every change that any host needs")
    func plan() {
        let origins = origins([update(to: 2, .halted, done: ["a"])])
        let hosts = ["a", "b"].map { RolloutHost(name: $0, pool: "cp", role: .controlPlane) }
        var back = revision(1)
        back.name = "r4"
        let plan = UpdatePlan(from: origins, to: back, hosts: hosts, pools: ["cp"])
        #expect(plan.hosts.map(\.impact) == [.repave, .noOp])
        #expect(plan.hosts.map(\.from) == ["r2", "r1"])
        #expect(plan.text.contains("Impact: Repave, for a; the other hosts are not affected"))
        #expect(plan.text.contains("Repave, a; rule os-version"))
        let change = plan.diff.changes.first { $0.path == "version" }
        #expect(change.map(plan.hosts(touchedBy:)) == ["a"])
        var next = revision(2)
        next.name = "r5"
        let forward = UpdatePlan(from: origins, to: next, hosts: hosts, pools: ["cp"])
        #expect(forward.hosts.map(\.impact) == [.noOp, .repave])
        #expect(forward.impact == .repave, "the change is listed although the starting point has it already")
    }

    @Test("A corrected reference after an aborted update still shows the new system that hosts lack")
    func correctedImage() {
        func revision(_ number: Int, _ name: String, _ digit: String) -> ClusterRevision {
            var revision = fixture.with {
                $0.image = "\(name)@sha256:\(String(repeating: digit, count: 64))"
                $0["os"].values = ["options": ["system": ["uri": .string($0.image)]]]
            }.revision
            revision.name = "r\(number)"
            revision.json["spec", "sequence"] = JSONValue(number)
            return revision
        }
        let revisions = [revision(1, "right/os", "1"), revision(2, "wrong/os", "2"), revision(3, "right/os", "2")]
        let origins = UpdateOrigins(
            current: "r1", revisions: revisions, updates: [update(to: 2, .aborted, done: [])])
        let host = RolloutHost(name: "a", pool: "cp", role: .controlPlane)
        let plan = UpdatePlan(from: origins, to: revisions[2], hosts: [host], pools: ["cp"])
        #expect(plan.hosts.map(\.impact) == [.repave])
        #expect(plan.diff.changes.map(\.impact) == [.repave])
        #expect(plan.downtime != nil, "the only control-plane host reboots")
    }

    @Test("The plan reports what cannot be undone on a host that the last update did not reach")
    func irreversible() {
        let revisions = [(1, "1.33.6"), (2, "1.34.0"), (3, "1.34.1")].map { number, version -> ClusterRevision in
            var next = fixture.with { $0["k8s"].packVersion = version }.revision
            next.name = "r\(number)"
            next.json["spec", "sequence"] = JSONValue(number)
            return next
        }
        let origins = UpdateOrigins(
            current: "r1", revisions: revisions, updates: [update(to: 2, .halted, done: ["a"])])
        let hosts = ["a", "b"].map { RolloutHost(name: $0, pool: "cp", role: .controlPlane) }
        let plan = UpdatePlan(from: origins, to: revisions[2], hosts: hosts, pools: ["cp"])
        #expect(plan.irreversible.map { $0.hasPrefix("Kubernetes 1.33.6 to 1.34.1") } == [true])
    }

    @Test("A rollout includes the hosts that serve at each pool's scale, and knows etcd's leader")
    func serving() {
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        cluster.etcdLeader = "b"
        cluster.scaledPools = ["tills": 1]
        let pools = [
            HostPool(json: ["name": "masters", "role": "control-plane", "hosts": ["a", "b"]]),
            HostPool(json: ["name": "tills", "hosts": ["c", "d"]]),
        ]
        let hosts = RolloutHost.serving(cluster, in: pools)
        #expect(hosts.map(\.name) == ["a", "b", "c"])
        #expect(hosts.filter(\.isEtcdLeader).map(\.name) == ["b"])
        #expect(hosts.map(\.role) == [.controlPlane, .controlPlane, .worker])
    }
}
