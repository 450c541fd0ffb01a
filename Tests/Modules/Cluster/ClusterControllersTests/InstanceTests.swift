import ControlLoop
import CorbelAPI
import Testing

@testable import ClusterControllers

@Suite("Provisioning and autoscaling")
struct InstanceTests {
    private let now = Timestamp(seconds: 0)
    private let secret = ProvisioningSecret(
        of: EdgeCluster(name: "edge"), hub: HubAssignment(json: ["url": "https://hub"]), stored: nil, newKey: "key")

    /// Returns a site whose pool has three names, and nodes of two processors. The host `off` has no node.
    private func site(nodes: Int, off: Int? = nil, _ others: [JSONValue]) -> ClusterScope {
        var cluster = EdgeCluster(namespace: "ns", name: "edge")
        cluster.owner = .site
        cluster.infrastructure = InfrastructureSpec()
        cluster.site = SiteAddress(endpoints: ["192.0.2.1:6443"], caBundle: "CA")
        cluster.claimedPools = [
            HostPool(json: [
                "name": "w", "hosts": ["w0", "w1", "w2"], "minReplicas": 1, "autoscaling": [:], "machineTemplate": [:],
            ])
        ]
        var deployment = MachineDeployment(namespace: "ns", name: "edge-w")
        deployment.replicas = nodes
        deployment.annotations = [Annotation.activeReplicas: String(nodes)]
        var all = [cluster.json, deployment.json, Cluster(namespace: "ns", name: "edge").json] + others
        for index in 0..<nodes where index != off {
            var node = Node(name: "w\(index)")
            node.status = ["allocatable": ["cpu": "2", "pods": "10"]]
            node.set(Condition(.ready, .isTrue, reason: .ready), now: now)
            all.append(node.json)
        }
        return ClusterScope(Snapshot(all.map { Unstructured(json: $0) }), namespace: "ns", name: "edge")
    }

    private func machine(_ state: InstanceState, instance: String = "vm") -> Machine {
        var machine = Machine(namespace: "ns", name: "edge-w0")
        machine.clusterName = "edge"
        machine.labels = [WellKnown.clusterName: "edge", WellKnown.poolName: "w"]
        machine.annotations = [Annotation.host: "w0", Annotation.instance: instance]
        machine.instanceState = state
        return machine
    }

    private func pod(_ name: String, cpu: Int, on node: String? = nil) -> JSONValue {
        var pod = Pod(namespace: "ns", name: name)
        pod.spec = ["containers": [["resources": ["requests": ["cpu": .string(String(cpu))]]]]]
        pod.nodeName = node
        pod.setController(Deployment(namespace: "ns", name: "web"))
        pod.set(Condition(ConditionType("PodScheduled"), .isFalse, reason: "Unschedulable"), now: now)
        return pod.json
    }

    private func updated(_ mutations: [Mutation]) -> Unstructured? {
        for case .update(let object) in mutations { return object }
        return nil
    }

    /// Returns the count that the pool is scaled to once the site has been unchanged for some seconds.
    private func scaled(nodes: Int, off: Int? = nil, _ pods: [JSONValue], after seconds: Int = 0) -> Int {
        var autoscaler = Autoscaler()
        _ = autoscaler.plan(site(nodes: nodes, off: off, pods), now: now, uptime: .zero)
        let mutations = autoscaler.plan(site(nodes: nodes, off: off, pods), now: now, uptime: .seconds(seconds))
        return updated(mutations).map { MachineDeployment($0).replicas } ?? nodes
    }

    @Test(
        "A pool grows by what pods need, up to its limit",
        arguments: [([1], 1), ([1, 1, 1], 2), ([2, 2, 2], 3), ([3], 1)])
    func grows(requests: [Int], count: Int) {
        let pending = requests.enumerated().map { pod("p\($0.offset)", cpu: $0.element) }
        #expect(scaled(nodes: 1, pending + [pod("running", cpu: 1, on: "w0")]) == count)
    }

    @Test("A pool shrinks after its delay, if the pods fit elsewhere, and not below its minimum")
    func shrinks() {
        let pods = [pod("a", cpu: 1, on: "w0"), pod("b", cpu: 1, on: "w1")]
        #expect(scaled(nodes: 2, pods, after: 599) == 2)
        #expect(scaled(nodes: 2, pods, after: 600) == 1)
        #expect(scaled(nodes: 2, pods + [pod("c", cpu: 1, on: "w1")], after: 600) == 2)
        #expect(scaled(nodes: 1, [], after: 600) == 1)
    }

    @Test("A pool grows and shrinks past a host that does not join")
    func passesAbsentHost() {
        let pods = [pod("running", cpu: 2, on: "w0"), pod("pending", cpu: 2)]
        #expect(scaled(nodes: 2, off: 1, pods, after: 899) == 2)
        #expect(scaled(nodes: 2, off: 1, pods, after: 900) == 3)
        #expect(scaled(nodes: 3, off: 1, [], after: 600) == 1)
        #expect(scaled(nodes: 3, off: 0, [], after: 600) == 3)
    }

    @Test("A token is valid for one instance and one key")
    func tokenIsUsedOnce() throws {
        let text = secret.userData(of: "vm", host: "w0", in: EdgeCluster(namespace: "ns", name: "edge"))
        let document = try JSONValue(parsing: Array(text.drop { $0 != "{" }.utf8))
        let token = try #require(document["corbel", "hub", "token"]?.stringValue)
        let bound = try #require(secret.redeem(token, of: machine(.created), for: "one"))
        #expect(secret.redeem(token, of: bound, for: "one") == bound)
        #expect(secret.redeem(token, of: bound, for: "other") == nil)
        #expect(secret.redeem(token, of: machine(.created, instance: "successor"), for: "one") == nil)
    }

    @Test("An instance that is not listed is lost, unless its node is ready", arguments: [0, 1])
    func noticesLoss(nodes: Int) {
        var controller = InstanceController(at: .site)
        let scope = site(nodes: nodes, [machine(.created).json])
        _ = controller.plan(scope, secret, found: .success([]), now: now, uptime: .zero)
        let plan = controller.plan(scope, secret, found: .success([]), now: now, uptime: .seconds(60))
        #expect(plan.calls.isEmpty)
        #expect(updated(plan.mutations)?.annotation(Annotation.instanceState) == (nodes == 0 ? "Lost" : nil))
    }

    @Test("A refused request is explained, and repeated unchanged after a pause")
    func explainsRefusal() throws {
        var controller = InstanceController(at: .site)
        let scope = site(nodes: 0, [machine(.requested).json])
        let first = controller.plan(scope, secret, found: .success([]), now: now, uptime: .zero)
        let call = try #require(first.calls.first)
        controller.record(ProviderError(.quotaExceeded, "no processors"), of: call, uptime: .zero)
        let paused = controller.plan(scope, secret, found: .success([]), now: now, uptime: .seconds(3))
        let later = controller.plan(scope, secret, found: .success([]), now: now, uptime: .seconds(30))
        #expect(paused.calls.isEmpty && later.calls == first.calls)
        var waits: [RecordedWait] = []
        for case .updateStatus(let object) in paused.mutations { waits += object.waits }
        let wait = waits.first { $0.reason == .providerFailed }
        #expect(wait?.message == "cannot create vm: no processors")
        #expect(wait?.unblockedBy.hasPrefix("the quota is raised") == true)
    }

    /// Returns a site's next pass, and its EdgeCluster after that.
    private func pass(_ cluster: EdgeCluster, _ machine: Machine) -> (machine: Machine?, cluster: EdgeCluster) {
        var controller = InstanceController(at: .site)
        let scope = site(nodes: 0, [cluster.json, machine.json])
        let plan = controller.plan(scope, secret, found: .success([]), now: now, uptime: .zero)
        var next = cluster
        for case .updateStatus(let object) in plan.mutations where object.key == cluster.key {
            next = EdgeCluster(object)
        }
        return (updated(plan.mutations).map { Machine($0) }, next)
    }

    @Test("A Machine whose host has had credentials stays until its name is retired, and that name gets no instance")
    func retiresDeletedHost() throws {
        var deleted = machine(.created)
        deleted.annotations[Annotation.hostKey] = "key"
        deleted.json["metadata", "deletionTimestamp"] = .string(now.rfc3339)
        let first = pass(try #require(site(nodes: 0, []).edgeCluster), deleted)
        #expect(first.machine == nil && first.cluster.isRetired("w0"))
        let second = pass(first.cluster, deleted)
        #expect(second.machine?.instanceState == .deleted)
        #expect(second.cluster.renamedHosts == first.cluster.renamedHosts)
        var late = machine(.requested)
        late.annotations[Annotation.instance] = nil
        #expect(pass(second.cluster, late).machine == nil)
    }

    @Test("The names of a revoked host and of a lost one are retired, but not because a listing is empty")
    func retiresRevokedAndLostHosts() throws {
        var cluster = try #require(site(nodes: 0, []).edgeCluster)
        cluster.revokedHosts = ["metal", "w1"]
        cluster.restoredFrom = RestorePoint {
            $0.lostHosts = ["w2"]
            $0.instances = ["w0", "w2"].map {
                InstanceRecord(json: ["host": .string($0), "name": .string("vm-\($0)")])
            }
        }
        var new = machine(.requested)
        new.annotations[Annotation.instance] = nil
        let next = pass(cluster, new)
        #expect(next.cluster.renamedHosts.keys.sorted() == ["w1", "w2"] && next.machine == nil)
    }

    @Test("After a restore, a Machine adopts its host's instance, and no instance from before is deleted")
    func keepsInstancesOfRestore() throws {
        var cluster = try #require(site(nodes: 0, []).edgeCluster)
        let records = ["w0", "w1", "w2"].map {
            InstanceRecord(json: ["host": .string($0), "name": .string("vm-\($0)"), "publicKeyDigest": "key"])
        }
        cluster.restoredFrom = RestorePoint { $0.instances = records }
        var new = machine(.requested)
        new.annotations[Annotation.instance] = nil
        let found = ["vm-w0", "vm-w1", "stray"].map { Instance(id: $0, name: $0, power: .on) }
        var controller = InstanceController(at: .site)
        let scope = site(nodes: 0, [cluster.json, new.json])
        let plan = controller.plan(scope, secret, found: .success(found), now: now, uptime: .zero)
        #expect(plan.calls == [.delete(found[2])])
        #expect(updated(plan.mutations)?.annotation(Annotation.instance) == "vm-w0")
        var reported: [InstanceRecord] = []
        for case .updateStatus(let object) in plan.mutations { reported += EdgeCluster(object).instances }
        #expect(reported == Array(records.prefix(2)))
    }
}
