import CorbelAPI
import Reports
import Revisions
import Testing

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
        to number: Int, _ phase: ClusterUpdate.Phase, done: [String], hasStarted: Bool = true
    ) -> ClusterUpdate {
        var update = ClusterUpdate(namespace: "default", name: "r\(number)")
        update.toRevision = "r\(number)"
        update.phase = phase
        if hasStarted { update.json["status", "startedAt"] = "2026-01-01T00:00:00Z" }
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

    @Test("Every host runs the cluster's revision unless a rollout was interrupted")
    func defaultsToCurrentRevision() {
        #expect(names(origins([])) == ["r1", "r1", "r1", "r1"])
        #expect(names(origins([update(to: 2, .completed, done: ["a"])])) == ["r1", "r1", "r1", "r1"])
        #expect(
            names(origins([update(to: 2, .superseded, done: ["a"], hasStarted: false)])) == ["r1", "r1", "r1", "r1"])
    }

    @Test(
        "Interrupted rollouts leave hosts on different revisions",
        arguments: [
            ClusterUpdate.Phase.halted, .aborted, .superseded,
        ])
    func tracksInterruptedRollouts(phase: ClusterUpdate.Phase) {
        let first = update(to: 2, phase, done: ["a", "b"])
        #expect(names(origins([first])) == ["r2", "r2", "r2", "r1"])
        #expect(names(origins([update(to: 3, .halted, done: ["b"]), first])) == ["r3", "r2", "r3", "r1"])
    }

    @Test("The newest Kubernetes version is the highest one among the active hosts")
    func findsNewestKubernetes() {
        var next = revision(2)
        next.json["spec", "kubernetesVersion"] = "1.34.1"
        let origins = UpdateOrigins(
            current: "r1", revisions: [revision(1), next], updates: [update(to: 2, .halted, done: ["a"])])
        func newest(_ hosts: [String]) -> String? {
            let hosts = hosts.map { PlannedHost(name: $0, pool: "cp", role: .controlPlane) }
            return origins.newestKubernetes(on: hosts)?.description
        }
        #expect(newest(["a", "b"]) == "1.34.1")
        #expect(newest(["b", "c"]) == "1.33.6")
        #expect(newest([]) == nil)
    }

    @Test("The plan has the impact on each host, and includes every change that any host needs")
    func plansEachHost() {
        let origins = origins([update(to: 2, .halted, done: ["a"])])
        let hosts = ["a", "b"].map { PlannedHost(name: $0, pool: "cp", role: .controlPlane) }
        var back = revision(1)
        back.name = "r4"
        let plan = UpdatePlan(from: origins, to: back, hosts: hosts, pools: ["cp"])
        #expect(plan.hosts.map(\.impact) == [.repave, .noOp])
        #expect(plan.hosts.map(\.fromRevision) == ["r2", "r1"])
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

    @Test("A corrected reference after an aborted update still shows the new OS image that hosts lack")
    func repavesAfterCorrectedReference() {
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
        let host = PlannedHost(name: "a", pool: "cp", role: .controlPlane)
        let plan = UpdatePlan(from: origins, to: revisions[2], hosts: [host], pools: ["cp"])
        #expect(plan.hosts.map(\.impact) == [.repave])
        #expect(plan.diff.changes.map(\.impact) == [.repave])
        #expect(plan.downtime != nil, "the only control-plane host reboots")
    }

    @Test("The plan reports what cannot be undone on a host that the last update did not reach")
    func listsIrreversibleStepsOfLaggingHost() {
        let revisions = [(1, "1.33.6"), (2, "1.34.0"), (3, "1.34.1")].map { number, version -> ClusterRevision in
            var next = fixture.with { $0["k8s"].packVersion = version }.revision
            next.name = "r\(number)"
            next.json["spec", "sequence"] = JSONValue(number)
            return next
        }
        let origins = UpdateOrigins(
            current: "r1", revisions: revisions, updates: [update(to: 2, .halted, done: ["a"])])
        let hosts = ["a", "b"].map { PlannedHost(name: $0, pool: "cp", role: .controlPlane) }
        let plan = UpdatePlan(from: origins, to: revisions[2], hosts: hosts, pools: ["cp"])
        #expect(plan.irreversible.map { $0.hasPrefix("Kubernetes 1.33.6 to 1.34.1") } == [true])
    }

    @Test("A rollout includes the active hosts of each pool, and knows the datastore's leader")
    func listsActiveHosts() {
        var cluster = EdgeCluster(namespace: "default", name: "berlin")
        cluster.datastoreLeader = "b"
        cluster.scaledPools = ["tills": 1]
        let pools = [
            HostPool(json: ["name": "masters", "role": "control-plane", "hosts": ["a", "b"]]),
            HostPool(json: ["name": "tills", "hosts": ["c", "d"]]),
        ]
        let hosts = PlannedHost.active(of: cluster, in: pools)
        #expect(hosts.map(\.name) == ["a", "b", "c"])
        #expect(hosts.filter(\.isDatastoreLeader).map(\.name) == ["b"])
        #expect(hosts.map(\.role) == [.controlPlane, .controlPlane, .worker])
    }
}
