import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI
import Testing

/// What an update does while system pods are not ready. Hosts are updated in the order b, c, a, w.
@Suite struct SystemPodTests {
    struct Row: Sendable, CustomTestStringConvertible {
        var testDescription: String
        var stops: Bool
        var pod = Pod.failingKubeProxy(on: "w")

        init(_ description: String, stops: Bool, _ change: (inout Pod) -> Void = { _ in }) {
            (testDescription, self.stops) = (description, stops)
            change(&pod)
        }
    }

    private static let rows = [
        Row("kube-proxy", stops: true),
        Row("CoreDNS", stops: true) { $0.becomeCoreDNS() },
        Row("the pod network, without a priority class", stops: true) {
            $0.json["spec", "priorityClassName"] = nil
            $0.labels = ["app": "cni"]
        },
        Row("a pod with the network's labels in another namespace", stops: false) {
            $0.json["spec", "priorityClassName"] = nil
            ($0.namespace, $0.labels) = ("web", ["app": "cni"])
        },
        Row("a static pod", stops: false) { $0.annotations["kubernetes.io/config.mirror"] = "1" },
        Row("CoreDNS without a node", stops: false) {
            $0.becomeCoreDNS()
            $0.nodeName = nil
        },
        Row("CoreDNS that a node shutdown has terminated", stops: false) {
            $0.becomeCoreDNS()
            $0.json["status", "phase"] = "Failed"
        },
        Row("kube-proxy that is ready, but terminating", stops: true) {
            $0.json["metadata", "deletionTimestamp"] = "2027-01-01T00:00:00Z"
            $0.becomeReady()
        },
        Row("kube-proxy on the host that is next", stops: false) { $0.nodeName = "b" },
    ]

    private func updating(with pods: [Pod], _ change: (inout TestWorld) -> Void = { _ in }) -> TestWorld {
        var world = TestWorld.running(workers: ["w"])
        for pod in pods { world.site.put(pod) }
        change(&world)
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run(rounds: 15)
        return world
    }

    @Test("Only a system pod that is not ready on another host blocks the next host", arguments: rows)
    func onlyUnreadySystemPodsBlock(_ row: Row) {
        let world = updating(with: [row.pod])
        #expect((world.hostPhases["b"] == "Prepared") == row.stops, "\(world.hostPhases)")
    }

    @Test("No host is drained in the first seconds of a kube-proxy")
    func waitsForServiceProxy() {
        var (world, pod) = (updating(with: [.failingKubeProxy(on: "w")]), Pod.failingKubeProxy(on: "w"))
        pod.labels = ["k8s-app": "kube-proxy"]
        pod.becomeReady()
        pod.json["status", "conditions"] = nil
        pod.set(Condition(.ready, .isTrue, reason: .ready), now: world.now)
        world.site.put(pod)
        world.run(rounds: 1)
        #expect(world.messages(of: "SystemPodStarting") == ["b is not drained yet: kube-proxy-w has just started"])
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("The wait names pod, host and reason, and the update continues when the pod recovers")
    func continuesAfterRecovery() {
        var pod = Pod.failingKubeProxy(on: "w")
        var world = updating(with: [pod])
        let expected =
            "b is not updated yet: the system pod kube-system/kube-proxy-w on w is not ready (ImagePullBackOff)"
        #expect(world.messages(of: "SystemPodNotReady") == [expected])
        #expect(world.remedies(of: "SystemPodNotReady").first?.hasSuffix("-n site --ignore-system-pods`") == true)
        pod.becomeReady()
        world.site.put(pod)
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
    }

    @Test("An update after which CoreDNS fails does not complete, and halts", arguments: [true, false])
    func checksAfterLastHost(recovers: Bool) {
        var world = TestWorld.running(workers: ["w"])
        world.approveUpdate(of: "os", to: "2.0.0")
        world.run { $0.hostPhases["w"] == "Applying" }
        var pod = Pod.failingKubeProxy(on: "a")
        pod.becomeCoreDNS()
        world.site.put(pod)
        world.run(rounds: 10)
        #expect(world.messages(of: "SystemPodNotReady").first?.hasPrefix("the update is not complete") == true)
        if recovers { pod.becomeReady() }
        world.site.put(pod)
        world.now = world.now + UpdatePolicy().layerTimeout
        world.run(rounds: 3)
        #expect(world.update?.phase == (recovers ? .completed : .halted))
        #expect((world.clusterAtSite.currentRevision == world.update?.toRevision) == recovers)
    }

    @Test("A terminated pod of a DaemonSet counts only until it is replaced")
    func ignoresReplacedPod() {
        var (old, new) = (Pod.failingKubeProxy(on: "w"), Pod.failingKubeProxy(on: "w"))
        old.json["status"] = ["phase": "Failed", "reason": "Terminated"]
        #expect(UnreadySystemPod.all(among: [old]).first?.message.hasSuffix("(Terminated)") == true)
        new.name = "kube-proxy-new"
        new.becomeReady()
        #expect(UnreadySystemPod.all(among: [old, new]).isEmpty)
    }

    @Test("Pods on a host that is down or in maintenance do not count", arguments: [true, false])
    func ignoresPodsOnUnavailableHost(isDown: Bool) {
        let world = updating(with: [.failingKubeProxy(on: "w")]) { isDown ? $0.powerOff("w") : $0.maintain("w") }
        #expect(world.hostPhases["b"] == "Done")
    }

    @Test("A node that has lost its pod network stops the update of other pools")
    func lostPodNetworkBlocks() {
        let world = updating(with: [.failingKubeProxy(on: "w")]) { world in
            world.networkRuns = false
            world.site.change(Node.self, "w") { $0.set(.noPodNetwork, now: Timestamp(seconds: 0)) }
        }
        #expect(world.hostPhases["b"] == "Prepared")
    }

    @Test("A host does not go down if a system pod has failed during its drain")
    func rechecksAfterDrain() {
        var world = TestWorld.draining()
        world.site.put(Pod.failingKubeProxy(on: "a"))
        world.setBudget("held", disruptionsAllowed: 1)
        world.run(rounds: 10)
        #expect(world.hostPhases["b"] == "Drained")
        #expect(world.waitReasons.contains("SystemPodNotReady"))
    }

    @Test("A host does not go down while an evicted pod is terminating")
    func waitsForTerminatingPod() {
        var pod = Pod(namespace: "web", name: "till")
        pod.nodeName = "b"
        pod.json["metadata", "deletionTimestamp"] = "2027-01-01T00:00:00Z"
        #expect(updating(with: [pod]).hostPhases["b"] == "Draining")
    }

    @Test("An updated host stays cordoned until its own system pods are ready")
    func staysCordoned() {
        var pod = Pod.failingKubeProxy(on: "b")
        var world = updating(with: [pod])
        #expect(world.hostPhases["b"] == "Settling" && world.isCordoned("b"))
        #expect(world.messages(of: "SystemPodNotReady").first?.hasPrefix("b stays cordoned: ") == true)
        pod.becomeReady()
        world.site.put(pod)
        world.run(rounds: 1)
        #expect(world.hostPhases["b"] == "Done" && !world.isCordoned("b"))
    }

    @Test("An updated host stays cordoned while its Node is Ready only from before the reboot")
    func ignoresStaleNodeStatus() {
        var world = updating(with: []) { world in
            world.site.change(HostMachine.self, "edge-b") { $0.json["status", "bootID"] = "new" }
            world.site.change(Node.self, "b") { $0.json["status", "nodeInfo", "bootID"] = "old" }
        }
        #expect(world.hostPhases["b"] == "Settling" && world.isCordoned("b"))
        world.site.change(Node.self, "b") { $0.json["status", "nodeInfo", "bootID"] = "new" }
        world.run(rounds: 1)
        #expect(!world.isCordoned("b"))
    }

    @Test("An aborted update does not wait for system pods")
    func abortIgnoresSystemPods() {
        var world = updating(with: [.failingKubeProxy(on: "b")])
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") { $0.json["spec", "aborted"] = true }
        world.run { $0.update?.phase == .aborted }
        #expect(world.update?.phase == .aborted && !world.isCordoned("b"))
    }

    @Test("Approved downtime does not turn the checks off, but ignoreSystemPods does")
    func approvalIgnoresSystemPods() {
        var world = updating(with: ["a", "b", "c", "w"].map(Pod.failingKubeProxy))
        world.approve(downtime: true)
        world.run(rounds: 10)
        #expect(world.hostPhases["b"] == "Prepared")
        world.hub.change(ClusterUpdate.self, world.update?.name ?? "") {
            $0.json["spec", "approval", "ignoreSystemPods"] = true
        }
        world.run { $0.update?.phase == .completed }
        #expect(world.update?.phase == .completed)
        #expect(world.site.get(HostMachine.self, "edge-w")?.task?.parameters.ignoresSystemPods == true)
    }
}

extension Pod {
    static func failingKubeProxy(on host: String) -> Pod {
        var pod = Pod(namespace: "kube-system", name: "kube-proxy-\(host)")
        pod.spec = ["nodeName": .string(host), "priorityClassName": "system-node-critical"]
        pod.json["status", "containerStatuses"] = [["state": ["waiting": ["reason": "ErrImagePull"]]]]
        pod.setController(DaemonSet(namespace: "kube-system", name: "kube-proxy"))
        return pod
    }

    fileprivate mutating func becomeCoreDNS() {
        json["spec", "priorityClassName"] = "system-cluster-critical"
        ownerReferences = []
    }

    mutating func becomeReady() {
        json["status"] = ["phase": "Running"]
        set(Condition(.ready, .isTrue, reason: "Test"), now: Timestamp(seconds: 0))
    }
}

extension TestWorld {
    fileprivate func isCordoned(_ host: String) -> Bool { site.get(Node.self, host)?.isUnschedulable == true }
}
