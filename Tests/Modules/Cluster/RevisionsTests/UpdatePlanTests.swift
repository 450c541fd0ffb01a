import CorbelAPI
import Reports
import Revisions
import Testing

@Suite("Update plan")
struct UpdatePlanTests {
    private let fixture = RevisionFixture()
    private let hosts = [
        PlannedHost(name: "w-1", pool: "workers", role: .worker),
        PlannedHost(name: "cp-1", pool: "cp", role: .controlPlane, isDatastoreLeader: true),
        PlannedHost(name: "gpu-1", pool: "gpu", role: .worker),
        PlannedHost(name: "cp-3", pool: "cp", role: .controlPlane),
        PlannedHost(name: "cp-2", pool: "cp", role: .controlPlane),
        PlannedHost(name: "w-0", pool: "workers", role: .worker),
    ]

    private func plan(hosts: [PlannedHost]? = nil, _ change: (inout RevisionFixture) -> Void) -> UpdatePlan {
        UpdatePlan(
            from: fixture.revision, to: fixture.with(change).revision, hosts: hosts ?? self.hosts,
            pools: ["cp", "gpu", "workers"])
    }

    @Test("The control plane goes first, with the datastore's leader last, and then the pools in order")
    func ordersHosts() {
        let expected = ["cp-2", "cp-3", "cp-1", "gpu-1", "w-0", "w-1"]
        #expect(rolloutOrder(hosts, pools: ["cp", "gpu", "workers"]).map(\.name) == expected)
        #expect(rolloutOrder(hosts.reversed(), pools: ["cp", "gpu", "workers"]).map(\.name) == expected)
        #expect(rolloutOrder(hosts, pools: ["workers"]).map(\.name) == ["cp-2", "cp-3", "cp-1", "w-0", "w-1", "gpu-1"])
    }

    @Test("A host's impact is the highest of the changes that touch hosts")
    func computesHostImpact() {
        let mixed = plan {
            $0["k8s"].values = ["cluster": ["config": ["a": 1]]]
            $0["os"].values = ["stages": ["boot": [1], "reconcile": [2]], "pack": ["drainPods": "auto"]]
            $0["metallb"].values = ["b": 1]
        }
        #expect(mixed.impact == .reboot)
        #expect(mixed.hosts.map(\.impact) == Array(repeating: .reboot, count: 6))
        let touched = mixed.diff.changes.map { (change: PlanRecord.Change) in mixed.hosts(touchedBy: change).count }
        #expect(touched == [0, 6, 6, 6, 0])
        let workloads = plan { $0["metallb"].manifests = [RevisionFixture.object("Service", "a")] }
        #expect(workloads.impact == .workloadRollout)
        #expect(workloads.hosts.allSatisfy { $0.impact == .noOp })
    }

    @Test("The title names versions first, then the changed values without their contents")
    func titlesChanges() {
        #expect(plan { $0["k8s"].packVersion = "1.33.7" }.title == "Kubernetes 1.33.6 → 1.33.7")
        #expect(plan { $0["metallb"].values = ["speaker": ["token": "secret"]] }.title == "metallb: speaker.token")
        #expect(plan { $0.layers.removeLast() }.title == "Remove metallb")
        let many = plan {
            $0["cni"].values = ["a": 1]
            $0["csi"].packVersion = "3.6.0"
            $0["metallb"].packVersion = "0.16.0"
        }
        #expect(many.title == "portworx 3.5.0 → 3.6.0; metallb 0.15.2 → 0.16.0 and 1 more")
    }

    @Test("The plan reports what cannot be undone")
    func listsIrreversibleSteps() {
        #expect(plan { $0["k8s"].packVersion = "1.33.7" }.irreversible.isEmpty)
        #expect(plan { $0["k8s"].packVersion = "1.34.0" }.irreversible.map { $0.contains("etcd snapshot") } == [true])
        #expect(plan { $0["csi"].packVersion = "3.6.0" }.irreversible.map { $0.contains("newer format") } == [true])
        #expect(plan { $0.layers.removeLast() }.irreversible.map { $0.contains("pruned") } == [true])
        #expect(plan { $0["os"].packVersion = "2.2.0" }.irreversible.isEmpty)
    }

    @Test("The plan reports objects that a renamed layer no longer has", arguments: [true, false])
    func reportsPrunedObjects(isKept: Bool) {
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
    func reportsDowntime() {
        let single = [hosts[1]]
        #expect(
            plan(hosts: single) { $0["os"].packVersion = "2.2.0" }.downtime?.contains("so are all workloads") == true)
        #expect(
            plan(hosts: [hosts[1], hosts[0]]) { $0["os"].packVersion = "2.2.0" }.downtime?.contains("workloads")
                == false)
        #expect(plan(hosts: single) { $0["csi"].manifests = [RevisionFixture.object("Pod", "a")] }.downtime == nil)
        #expect(plan { $0["os"].packVersion = "2.2.0" }.downtime == nil)
    }

    @Test("The plan for a new cluster adds every layer")
    func plansNewCluster() {
        let plan = UpdatePlan(from: nil, to: fixture.revision, hosts: hosts, pools: [])
        #expect(plan.diff.layers.allSatisfy { $0.change == .added })
        #expect(
            plan.diff.changes.map(\.ruleID) == ["created", "created", "layer-added", "layer-added", "layer-added"])
        #expect(plan.fromRevision == nil && plan.hasChanges && plan.downtime == nil)
    }

    @Test("The plan for a new cluster names a layer that has no pack")
    func namesLayerWithoutPack() {
        let revision = fixture.with { $0["metallb"].pack = nil }.revision
        let change = RevisionDiff(from: nil, to: revision).changes.last
        #expect(change?.to?.stringValue == "metallb")
    }

    @Test("A plan lists the objects of a new or removed layer, and counts those of a new cluster")
    func listsObjectsOfLayer() {
        let without = fixture.with { $0.layers.removeLast() }.revision
        let with = fixture.with {
            $0["metallb"].manifests = (100..<303).map { RevisionFixture.object("Service", "s\($0)", in: "lb") }
        }.revision
        let rows: [(ClusterRevision?, ClusterRevision, String, Int)] = [
            (without, with, "    + manifests/Service lb/s302 (`corbel plan --full`", 204),
            (with, without, "      -   name: s100\n", 204), (nil, with, "    + Service: 203\n", 2),
        ]
        for (old, new, line, count) in rows {
            let plan = UpdatePlan(from: old, to: new, hosts: hosts, pools: [])
            #expect(plan.text.contains(line), "\(plan.text)")
            #expect(plan.record.layers.last?.changes.count == count)
        }
    }

    @Test("The JSON has the impact, rule and hosts of each change, and is read back from a ClusterUpdate")
    func encodesRecord() {
        let plan = plan { $0["os"].values = ["options": ["system": ["registry": "r2"]]] }
        let json = plan.record.json
        #expect(json["impact"] == "Repave")
        #expect(json["layers"]?.arrayValue?.count == 1)
        let change = json["layers"]?.arrayValue?.first?["changes"]?.arrayValue?.first
        #expect(change?["path"] == "options.system.registry")
        #expect(change?["rule", "id"] == "system-uri")
        #expect(change?["hosts"] == ["cp-2", "cp-3", "cp-1", "gpu-1", "w-0", "w-1"])
        #expect(change?["from"] == nil && change?["to"] == "r2")
        var update = ClusterUpdate(namespace: "default", name: "u")
        update.plan.json = json
        #expect(update.plan.impact == .repave)
        #expect(update.plan.hosts.map(\.name) == plan.hosts.map(\.name))
    }

    @Test("The text of a plan lists layers, hosts, warnings and downtime")
    func formatsText() {
        let one = UpdatePlan(
            from: fixture.revision,
            to: fixture.with {
                $0["os"].packVersion = "2.2.0"
                $0["metallb"].values = ["speaker": ["logLevel": "debug"]]
            }.revision, hosts: [hosts[1]], pools: ["cp"],
            warnings: [Finding(.warns, .notTested, message: "Cilium is not listed")])
        #expect(
            one.text == """
                Cluster berlin: berlin-1-1-aaaaaaaaaa -> berlin-1-2-bbbbbbbbbb
                Title: OS 2.1.0 → 2.2.0; metallb: speaker.logLevel
                Impact: Repave, every host is repaved, the control plane first

                ~ os (os, profile infrastructure): Repave
                    version: 2.1.0 -> 2.2.0
                        Repave, all hosts; rule os-version (another version of the OS pack: hosts \
                write it to the other slot, then reboot)
                ~ metallb (addon, profile infrastructure): NoOp
                    speaker.logLevel: none -> debug
                        NoOp, no host; rule pack-value (a value of a pack: its only effect is that of the objects that \
                change)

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
