import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import EdgeClusterController
import HubSync
import Testing

@Suite struct EdgeClusterTests {
    private func pool(_ json: JSONValue) -> HostPool { HostPool(json: json) }

    @Test("The site learns the keys of the cluster's hosts, and forgets that of a revoked host")
    func reportsHostKeys() {
        var world = TestWorld.running(["a"], workers: ["w"])
        world.register("free")
        for name in ["a", "w", "free"] { world.hub.change(EdgeHost.self, name) { $0.publicKeyDigest = "key-\(name)" } }
        world.run()
        #expect(world.site.get(EdgeCluster.self, "edge")?.hostKeys == ["a": "key-a", "w": "key-w"])
        world.hub.change(EdgeHost.self, "w") { $0.isRevoked = true }
        world.run()
        #expect(world.site.get(EdgeCluster.self, "edge")?.hostKeys == ["a": "key-a"])
    }

    @Test("A write that the hub's API server rejects is reported in the cluster's status, which is still written")
    func reportsRejectedWrite() throws {
        var world = TestWorld.running()
        world.setVariable("web", "two")
        let reconciler = EdgeClusterReconciler(resolver: TestResolver()) { _ throws(YAMLSyntaxError) in .null }
        let key = world.edgeCluster.key
        let writes = reconciler.reconcile(key, in: world.hub.snapshot, now: world.now).mutations
        let target = writes.first?.target
        #expect(target?.kind == ClusterRevision.groupKind)
        var hub = world.hub.snapshot
        let rejection = Wait(.writeRefused, "spec.layers: Forbidden", on: target, unblockedBy: "an operator")
        _ = hub.record([RefusedWrite(of: try #require(target), rejection)], to: reconciler.name, at: key)
        let mutations = reconciler.reconcile(key, in: hub, now: world.now).mutations
        #expect(mutations.map(\.target) == [key, target])
        guard case .updateStatus(let written)? = mutations.first else {
            Issue.record("\(mutations)")
            return
        }
        let waits = written.json["status", "waits"]?.arrayValue ?? []
        #expect(waits.contains { $0["message"] == .string(rejection.message) })
    }

    @Test(
        "Invalid pools are rejected with the field, the value and the requirement",
        arguments: [
            (#"[]"#, "spec.pools: Invalid value: []: exactly one pool must have the role control-plane"),
            (
                #"[{"name":"m","role":"control-plane","hosts":["a","b"]}]"#,
                "spec.pools[0].replicas: Invalid value: 2: a control plane has 1, 3 or 5 hosts: "
                    + "etcd with 2 members needs 2 for its quorum, so it survives the loss of no host, which is no "
                    + "better than etcd with 1. To add b as a worker, move it to a new pool: "
                    + "{name: workers, role: worker, hosts: [b]}"
            ),
            (
                #"[{"name":"m","role":"control-plane","hosts":["a"],"replicas":3}]"#,
                "spec.pools[0].replicas: Invalid value: 3: must be at most 1, the number of hosts that the pool names"
            ),
            (
                #"[{"name":"m","role":"control-plane","hosts":["a"]},{"name":"w","role":"worker","hosts":["a"]}]"#,
                "spec.pools[1].hosts[0]: Duplicate value: \"a\": the host is already named in spec.pools[0].hosts[0]"
            ),
            (
                #"[{"name":"m","role":"control-plane","hosts":["a"]},"#
                    + #"{"name":"w","role":"worker","hosts":["b"],"replicas":1,"maxReplicas":0}]"#,
                "spec.pools[1].replicas: Invalid value: 1: must be at most maxReplicas, 0"
            ),
            (
                #"[{"name":"m","role":"control-plane","hosts":["a"],"labels":{"node-role.kubernetes.io/till":""}}]"#,
                "spec.pools[0].labels: Invalid value: \"node-role.kubernetes.io/till\": a kubelet cannot set this "
                    + "label on its node: under kubernetes.io and k8s.io, it can only set labels under "
                    + "node.kubernetes.io and kubelet.kubernetes.io, the topology labels and a few others"
            ),
        ])
    func validatesPools(text: String, expected: String) throws {
        let pools = try JSONValue(parsing: text).arrayValue ?? []
        #expect(PoolValidation.problems(of: pools.map(pool)).map(\.description).contains(expected))
    }

    @Test(
        "Time limits that a host's task cannot represent in whole seconds are rejected",
        arguments: [
            ("validateTimeout", "1s", nil), ("validateTimeout", "24h0.5s", nil), ("validateLimit", "168h", nil),
            ("validateTimeout", "0s", "from 1s to 24h"), ("validateTimeout", "999ms", "from 1s to 24h"),
            ("validateTimeout", "24h1s", "from 1s to 24h"), ("validateLimit", "0s", "from 1s to 168h"),
            ("validateLimit", "240h", "from 1s to 168h"), ("drainTimeout", "0s", nil),
            ("validateLimit", "99999999999999999999999999h", nil),
        ] as [(String, String, String?)])
    func validatesUpdateLimits(field: String, limit: String, allowed: String?) {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["spec", "update", field] = .string(limit)
        let expected = allowed.map { #"spec.update.\#(field): Invalid value: "\#(limit)": must be \#($0)"# }
        #expect(ClusterValidation.problems(of: cluster).map(\.description) == [expected].compactMap(\.self))
    }

    @Test("A maintenance window is open for half an hour to a week", arguments: ["29m", "169h", "168h"])
    func validatesWindowDuration(duration: String) {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.json["spec", "update", "windows"] = [["start": "02:00", "duration": .string(duration)]]
        let problem =
            #"spec.update.windows[0].duration: Invalid value: "\#(duration)": must be from 30m to 168h"#
        #expect(ClusterValidation.problems(of: cluster).map(\.description) == (duration == "168h" ? [] : [problem]))
    }

    @Test("A cluster has at most as many hosts as Kubernetes supports", arguments: [(4999, 0), (5000, 1)])
    func limitsHostCount(workers: Int, problems: Int) {
        var cluster = EdgeCluster(namespace: "site", name: "edge")
        cluster.spec = [
            "pools": [
                ["name": "m", "role": "control-plane", "hosts": ["a"]],
                ["name": "w", "role": "worker", "hosts": JSONValue((0..<workers).map { "w-\($0)" })],
            ]
        ]
        #expect(ClusterValidation.problems(of: cluster).map(\.field) == Array(repeating: "spec.pools", count: problems))
    }

    @Test("Only the first of very many waits are shown, followed by the number of the others")
    func truncatesWaits() {
        var world = TestWorld(controlPlane: ["a"])
        world.edit { cluster in
            let pools = cluster.spec["pools"]?.arrayValue ?? []
            let hosts = JSONValue((0..<600).map { "w-\($0)" })
            cluster.json["spec", "pools"] = .array(pools + [["name": "w", "role": "worker", "hosts": hosts]])
        }
        world.run(rounds: 1)
        let waits = (world.edgeCluster.json["status", "waits"]?.arrayValue ?? []).filter { $0["by"] == "hub" }
        #expect(waits.count == 501)
        #expect(waits.first?["reason"] == "HostNotRegistered")
        #expect(waits.last?["reason"] == "MoreWaits")
    }

    @Test("A cluster that predates a validation rule reports how it violates it")
    func reportsInvalidStoredSpec() {
        var world = TestWorld(controlPlane: ["a"])
        world.edit { $0.json["spec", "update"] = ["validateTimeout": "0s"] }
        world.run(rounds: 3)
        let condition = world.edgeCluster.condition(.specValid)
        #expect(condition?.status == .isFalse)
        #expect(condition?.message.contains("spec.update.validateTimeout") == true)
    }

    @Test(
        "A worker pool cannot be renamed, since that would reset all of its hosts",
        arguments: [
            (#"[{"name":"workers","role":"worker","hosts":["v","w"]}]"#, []),
            (#"[{"name":"edge","role":"worker","hosts":["v","w"]}]"#, ["spec.pools[1].name"]),
            (#"[{"name":"edge","role":"worker","hosts":["x"],"spares":["w"]}]"#, ["spec.pools[1].name"]),
            (#"[{"name":"edge","role":"worker","hosts":["x"]}]"#, []),
            (#"[{"name":"workers","role":"worker","hosts":["v"]},{"name":"edge","role":"worker","hosts":["w"]}]"#, []),
        ])
    func rejectsRenamedPool(text: String, fields: [String]) throws {
        let masters = pool(["name": "m", "role": "control-plane", "hosts": ["a"]])
        let accepted = [masters, pool(["name": "workers", "role": "worker", "hosts": ["v", "w"]])]
        let pools = [masters] + (try JSONValue(parsing: text).arrayValue ?? []).map(pool)
        let problems = PoolValidation.problems(of: pools, accepted: accepted)
        #expect(problems.map(\.field) == fields)
        #expect(problems.allSatisfy { $0.description.contains("must stay workers") })
    }

    @Test(
        "A pool cannot change its role, since machines keep the name of the pool that they were created for",
        arguments: [
            (#"[{"name":"x","role":"control-plane","hosts":["a"]},{"name":"m","role":"worker","hosts":["d"]}]"#, [1]),
            (
                #"[{"name":"w","role":"control-plane","hosts":["a"]},{"name":"m","role":"worker","hosts":["v"]}]"#,
                [0, 1]
            ),
            (#"[{"name":"x","role":"control-plane","hosts":["a"]},{"name":"w","role":"worker","hosts":["v"]}]"#, []),
            (#"[{"name":"e","role":"control-plane","hosts":["a"]},{"name":"w","role":"worker","hosts":["v"]}]"#, []),
        ])
    func rejectsChangedRole(text: String, rejected: [Int]) throws {
        let accepted = [
            pool(["name": "m", "role": "control-plane", "hosts": ["a"]]),
            pool(["name": "w", "role": "worker", "hosts": ["v"]]), pool(["name": "e", "role": "worker", "hosts": []]),
        ]
        let pools = (try JSONValue(parsing: text).arrayValue ?? []).map(pool)
        let problems = PoolValidation.problems(of: pools, accepted: accepted)
        #expect(problems.map(\.field) == rejected.map { "spec.pools[\($0)].name" })
        #expect(problems.allSatisfy { $0.description.contains("the role of a pool cannot change") })
    }

    @Test(
        "A witness is one of three or five hosts, and a host keeps its role for as long as it is in the pool",
        arguments: [
            ("a b w", "w", true), ("a b x", "x", true), ("a b x", "", true), ("a b w", "", false),
            ("a b w", "a", false), ("a b x", "a", false), ("a b w", "x", false),
        ])
    func validatesWitness(hosts: String, witness: String, isValid: Bool) {
        let accepted = pool(["name": "m", "role": "control-plane", "hosts": ["a", "b", "w"], "witness": "w"])
        var changed = accepted
        changed.hosts = hosts.split(separator: " ").map(String.init)
        changed.witness = witness.isEmpty ? nil : witness
        let fields = PoolValidation.problems(of: [changed], accepted: [accepted]).map(\.field)
        #expect(fields == (isValid ? [] : ["spec.pools[0].witness"]))
    }

    @Test("All workers may move into a control plane, even if that is renamed")
    func movesIntoControlPlane() {
        let accepted = [
            pool(["name": "m", "role": "control-plane", "hosts": ["a"]]),
            pool(["name": "workers", "role": "worker", "hosts": ["v", "w"]]),
        ]
        let grown = pool(["name": "masters", "role": "control-plane", "hosts": ["a", "v", "w"]])
        #expect(PoolValidation.problems(of: [grown], accepted: accepted).map(\.description) == [])
    }

    @Test("A pool may have custom labels, and the Kubernetes labels that a kubelet may set on its node")
    func validatesLabels() {
        let keys = [
            "shelf", "example.com/shelf", "notkubernetes.io/x", "topology.kubernetes.io/zone", "node.kubernetes.io/x",
            "eu.node.kubernetes.io/x",
        ]
        var masters = pool(["name": "m", "role": "control-plane", "hosts": ["a"]])
        masters.labels = Dictionary(uniqueKeysWithValues: keys.map { ($0, "x") })
        #expect(PoolValidation.problems(of: [masters]) == [])
        for key in ["k8s.io/x", "kubernetes.io/role", "cluster.x-k8s.io.k8s.io/y"] {
            masters.labels = [key: "x"]
            #expect(PoolValidation.problems(of: [masters]).count == 1, "\(key)")
        }
    }

    @Test("A cluster says so while the Secret of a host's BMC is unusable")
    func reportsBMCSecret() {
        var world = TestWorld.running()
        world.hub.change(EdgeHost.self, "b") {
            $0.spec["bmc"] = ["address": "https://192.0.2.101", "credentialsFrom": ["name": "bmc"]]
        }
        world.run(rounds: 3)
        #expect(
            world.edgeCluster.waits.map { $0.message } == [
                "the site cannot use the BMC of b: the Secret bmc does not exist"
            ])
        var secret = Secret(namespace: "site", name: "bmc")
        secret.encodedData = ["username": "YQ==", "password": "YQ=="]
        world.hub.put(secret)
        world.run(rounds: 3)
        #expect(world.waitReasons.isEmpty)
    }

    @Test("A host of another cluster, an unapproved host and an unregistered host are reported differently")
    func reportsHostProblems() {
        var world = TestWorld(controlPlane: ["a", "b", "c"])
        world.hub.change(EdgeHost.self, "a") { $0.consumerCluster = "other" }
        world.hub.change(EdgeHost.self, "b") { $0.isApproved = false }
        world.hub.remove(EdgeHost.key(namespace: "site", name: "c"))
        world.run(rounds: 3)
        #expect(["HostNotApproved", "HostNotRegistered", "HostUnavailable"].allSatisfy(world.waitReasons.contains))
        #expect(world.edgeCluster.condition(.hostsClaimed)?.message.contains("spec.pools[0].hosts[0]") == true)
        #expect(world.hub.get(Cluster.self, "edge") == nil)
        #expect(world.hub.get(EdgeHost.self, "a")?.consumerCluster == "other")
    }

    @Test(
        "A cluster waits for a revoked host, claimed or not, and the remedy is not another approval",
        arguments: [nil, "edge"])
    func waitsForRevokedHost(owner: String?) {
        var world = TestWorld(controlPlane: ["a"])
        world.hub.change(EdgeHost.self, "a") {
            $0.json["spec", "revoked"] = true
            $0.consumerCluster = owner
        }
        world.run(rounds: 3)
        let remedy = "spec.pools[0].hosts[0] names another EdgeHost, or spec.revoked is cleared on the EdgeHost a"
        #expect(world.remedies(of: "HostNotApproved") == [remedy])
    }

    @Test("A host is not claimed while another cluster's Machine has the name that its own would get")
    func waitsForMachineName() {
        var world = TestWorld(controlPlane: ["1-a"])
        world.register("a")
        world.hub.change(EdgeHost.self, "a") { $0.consumerCluster = "edge-1" }
        world.run(rounds: 3)
        #expect(world.waitReasons.contains("MachineNameTaken"))
        #expect(world.edgeCluster.condition(.hostsClaimed)?.message.contains("edge-1-a") == true)
        #expect(world.hub.get(EdgeHost.self, "1-a")?.consumerCluster == nil)
        world.hub.change(EdgeHost.self, "a") { $0.consumerCluster = nil }
        world.run(rounds: 3)
        #expect(world.hub.get(EdgeHost.self, "1-a")?.consumerCluster == "edge")
    }

    @Test("Of two clusters that have claimed hosts with colliding Machine names, only one continues")
    func resolvesMachineNameCollision() {
        var world = TestWorld(controlPlane: ["1-a"])
        world.register("a")
        world.hub.change(EdgeHost.self, "1-a") { $0.consumerCluster = "edge" }
        world.hub.change(EdgeHost.self, "a") { $0.consumerCluster = "edge-1" }
        var other = EdgeCluster(namespace: "site", name: "edge-1")
        other.spec = [
            "profiles": [["name": "infra", "version": "1.0.0"]],
            "pools": [["name": "masters", "role": "control-plane", "hosts": ["a"]]],
        ]
        world.hub.put(other)
        world.run(rounds: 3)
        #expect(world.hub.get(Cluster.self, "edge") != nil)
        #expect(world.hub.get(Cluster.self, "edge-1") == nil)
    }

    @Test("Other owners' objects with names that the cluster needs are left alone and reported")
    func keepsForeignObjects() {
        var world = TestWorld(controlPlane: ["a"], workers: ["w"]) {
            $0.json["spec", "pools"] = [
                ["name": "masters", "role": "control-plane", "hosts": ["a"]],
                ["name": "1-tills", "role": "worker", "hosts": ["w"]],
            ]
        }
        var foreign = MachineDeployment(namespace: "site", name: "edge-1-tills")
        foreign.labels = [WellKnown.clusterName: "edge-1"]
        foreign.spec = ["clusterName": "edge-1", "replicas": 3]
        world.hub.put(foreign)
        var secret = Secret(namespace: "site", name: "edge-a-bootstrap")
        secret.json["data"] = ["password": "aHVzaA=="]
        world.hub.put(secret)
        world.run(rounds: 5)
        #expect(["BootstrapSecretNameTaken", "PoolNameTaken"].allSatisfy(world.waitReasons.contains))
        #expect(world.hub.get(Secret.self, "edge-a-bootstrap")?.json["data"] == secret.json["data"])
        world.hub.remove(secret.key)
        world.run { $0.edgeCluster.phase == .running }
        #expect(world.edgeCluster.phase == .running, "\(world.waitReasons)")
        #expect(world.site.get(MachineDeployment.self, "edge-1-tills")?.label(WellKnown.clusterName) == "edge")
        let kept = world.hub.get(MachineDeployment.self, "edge-1-tills")
        #expect(kept?.spec == foreign.spec && kept?.labels == foreign.labels)
    }

    @Test("Profiles that cannot be resolved are reported, and the cluster keeps running")
    func reportsProfileProblems() {
        var world = TestWorld.running()
        world.setVariable("problem", "unknown macro")
        world.run(rounds: 5)
        #expect(world.edgeCluster.condition(.profilesResolved)?.reason == "UnknownMacro")
        #expect(world.edgeCluster.phase == .running)
        #expect(world.clusterAtSite.healthLevel == "Green")
    }

    @Test("A spec creates one revision, and a change of pools creates none")
    func createsRevisions() {
        var world = TestWorld.running(workers: ["w"])
        #expect(world.hub.snapshot.list(ClusterRevision.self).map(\.sequence) == [1])
        world.edit { $0.changePool(1) { $0["replicas"] = 0 } }
        world.run(rounds: 5)
        #expect(world.hub.snapshot.list(ClusterRevision.self).count == 1)
        #expect(world.hub.snapshot.list(ClusterUpdate.self).isEmpty)
    }

    @Test("A paused cluster reports that it is paused, and does nothing")
    func pausesReconciliation() {
        var world = TestWorld(controlPlane: ["a"])
        world.edit { $0.json["spec", "paused"] = true }
        world.run(rounds: 5)
        #expect(world.waitReasons == ["Paused"])
        #expect(world.hub.snapshot.list(Cluster.self).isEmpty)
    }

    @Test("A deleted cluster resets its hosts, releases them and is gone")
    func deletesBeforePivot() {
        var world = TestWorld(controlPlane: ["a"])
        world.edit { $0.annotations[Annotation.abortPivot] = "" }
        world.run(rounds: 20)
        #expect(world.hub.get(HostMachine.self, "edge-a")?.running != nil)
        world.deleteCluster()
        world.run(rounds: 30)
        #expect(world.hub.get(EdgeCluster.self, "edge") == nil)
        #expect(world.hub.get(EdgeHost.self, "a")?.consumerCluster == nil)
        #expect(PivotKinds.all.allSatisfy { world.hub.snapshot.list($0).isEmpty })
    }

    @Test("A pivoted cluster is torn down by its site, and the hub releases the hosts that are reset")
    func deletesAfterPivot() {
        var world = TestWorld.running()
        world.deleteCluster()
        world.step()
        #expect(world.edgeCluster.phase == .deleting)
        #expect(world.waitReasons.contains("SiteLeaving"))
        world.run(rounds: 30)
        #expect(world.hub.get(EdgeCluster.self, "edge") == nil)
        #expect(world.hub.snapshot.list(EdgeHost.self).allSatisfy { $0.consumerCluster == nil })
        #expect(world.site.snapshot.list(HostMachine.self).isEmpty)
    }
}
