import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import TestSupport
import Testing

@testable import HostAgent

@Suite("Health of a host", .timeLimit(.minutes(1)))
struct HealthReaderTests {
    private func reader(_ host: TestHost) -> HealthReader {
        HealthReader(
            effects: host.effects, hostName: TestHost.name, address: TestHost.address, hub: host.hub,
            site: host.site, record: HostRecordFiles(directory: "/var/lib/corbel", files: host.files))
    }

    private static let answers: @Sendable (HTTPRequest) async throws -> HTTPResponse = { call in
        if call.url.hasSuffix("/readyz") { return HTTPResponse(status: 200) }
        if call.url.hasSuffix("maintenance/status") { return HTTPResponse(["leader": "26"]) }
        if call.url.hasSuffix("member/list") { return HTTPResponse(["members": [["ID": "26", "name": "host-1"]]]) }
        return HTTPResponse([:])
    }

    @Test("Reading the health takes no time if everything answers")
    func answersAtOnce() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles, answers: Self.answers)
        let start = host.time.uptime
        let observation = await reader(host).read()
        #expect(host.time.uptime == start)
        #expect(observation.health.kubelet == .healthy)
        #expect(observation.health.apiServer == .healthy)
        #expect(observation.health.etcdMember == .healthy)
        #expect(observation.health.quorum == .healthy)
        #expect(observation.health.etcdMembers == 1)
        #expect(observation.etcd?["id"] == "1a")
        #expect(observation.etcd?["leader"] == true)
        #expect(await host.time.waitForSleepers(0), "no timeout is left running")
    }

    @Test("A host with an etcd member reports all members, whether or not they have started")
    func members() async throws {
        let members: JSONValue = [
            "members": [
                ["ID": "26", "name": "host-1", "clientURLs": ["https://192.0.2.11:2379"]],
                ["ID": "27", "isLearner": true, "peerURLs": ["https://192.0.2.12:2380"]],
            ]
        ]
        let host = try TestHost(files: TestHost.controlPlaneFiles) { call in
            call.url.hasSuffix("member/list") ? HTTPResponse(members) : try await Self.answers(call)
        }
        let expected: JSONValue = [
            ["id": "1a", "name": "host-1", "address": "192.0.2.11", "learner": false],
            ["id": "1b", "name": "", "address": "192.0.2.12", "learner": true],
        ]
        #expect(await reader(host).read().etcd?["members"] == expected)
    }

    @Test(
        "A Node that lacks only a pod network is distinguished from a failing one", arguments: [true, false])
    func nodeWithoutNetwork(lacksOnlyNetwork: Bool) async throws {
        let network = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady"
        var node = Node(name: TestHost.name)
        node.set(
            Condition(
                "Ready", .isFalse, reason: "KubeletNotReady",
                message: lacksOnlyNetwork ? network : "[container runtime is down, \(network)]"),
            now: Timestamp(seconds: 0))
        let answer = HTTPResponse(node.json)
        let files = ["/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "ca"]
        let host = try TestHost(files: files) { call in
            call.url.hasSuffix("/nodes/\(TestHost.name)") ? answer : try await Self.answers(call)
        }
        let health = await reader(host).read().health
        guard case .failing = health.node else {
            Issue.record("\(health.node)")
            return
        }
        #expect(health.awaitsPodNetwork == lacksOnlyNetwork)
    }

    private static let workerFiles = [
        "/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "ca",
    ]

    @Test("A Node is healthy only if it is Ready in this boot", arguments: [true, false])
    func staleNode(isOfThisBoot: Bool) async throws {
        var node = Node(name: TestHost.name)
        node.set(Condition("Ready", .isTrue, reason: "KubeletReady"), now: Timestamp(seconds: 0))
        let bootID = try await ScriptedPower().bootID()
        node.json["status", "nodeInfo", "bootID"] = .string(isOfThisBoot ? bootID : "earlier")
        let answer = HTTPResponse(node.json)
        let host = try TestHost(files: Self.workerFiles) { call in
            call.url.hasSuffix("/nodes/\(TestHost.name)") ? answer : try await Self.answers(call)
        }
        let stale = HealthSignal.failing("its kubelet has not reported since the host booted")
        #expect(await reader(host).read().health.node == (isOfThisBoot ? .healthy : stale))
    }

    @Test(
        "A worker checks the system pods of DaemonSets on its own node",
        arguments: [
            ("system-node-critical", "DaemonSet", false), ("", "DaemonSet", true),
            ("system-cluster-critical", "StatefulSet", true),
        ])
    func systemPods(priorityClass: String, owner: String, isHealthy: Bool) async throws {
        var pod = Pod(namespace: "kube-system", name: "proxy")
        pod.spec = ["nodeName": .string(TestHost.name), "priorityClassName": .string(priorityClass)]
        pod.json["metadata", "ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": .string(owner), "name": "proxy", "uid": "1", "controller": true]
        ]
        pod.json["status", "containerStatuses"] = [["state": ["waiting": ["reason": "CrashLoopBackOff"]]]]
        let list: JSONValue = [
            "apiVersion": "v1", "kind": "PodList", "metadata": ["resourceVersion": "1"], "items": [pod.json],
        ]
        let host = try TestHost(files: Self.workerFiles) { call in
            guard call.url.contains("/api/v1/pods") else { return try await Self.answers(call) }
            let isOwnNode = call.url.contains("spec.nodeName") && call.url.contains(TestHost.name)
            return isOwnNode ? HTTPResponse(list) : HTTPResponse(status: 403)
        }
        let failing = HealthSignal.failing("the system pod kube-system/proxy on host-1 is not ready (CrashLoopBackOff)")
        #expect(await reader(host).read().health.systemPods == (isHealthy ? .healthy : failing))
    }

    @Test("Requests to silent servers time out together and delay no other check")
    func silence() async throws {
        let time = ManualClock()
        let files = TestHost.controlPlaneFiles.merging(["/var/lib/corbel/etcd-members": "3"]) { $1 }
        let host = try TestHost(files: files) { _ in
            try await time.sleep(for: .seconds(3600))
            throw EffectError(.timeout, "no response")
        }
        let reader = reader(host)
        async let read = reader.read()
        // Three concurrent requests, each with its own timeout: the API server, the member's health and its status.
        try #require(await time.waitForSleepers(3))
        try #require(await host.time.waitForSleepers(3))
        host.time.pass(.seconds(5))
        let observation = await read
        #expect(observation.health.kubelet == .healthy)
        #expect(observation.health.apiServer == .failing("it does not answer"))
        #expect(observation.health.node == .unknown)
        #expect(observation.health.etcdMember == .failing("it does not answer"))
        #expect(observation.health.quorum == .failing("etcd does not answer for the cluster"))
        #expect(observation.hasEtcdMember == true)
        #expect(observation.health.etcdMembers == 3, "the last known number of members is kept")
    }

    @Test("A host is at fault if its etcd member is silent while another host's API server is ready")
    func silentEtcd() async throws {
        let time = ManualClock()
        let files = TestHost.controlPlaneFiles.merging(["/var/lib/corbel/etcd-members": "3"]) { $1 }
        let host = try TestHost(files: files) { call in
            if call.url.contains(":2379") { try await time.sleep(for: .seconds(3600)) }
            return HTTPResponse(status: 200)
        }
        let reader = reader(host)
        async let read = reader.read()
        try #require(await time.waitForSleepers(2))
        try #require(await host.time.waitForSleepers(2))
        host.time.pass(.seconds(5))
        let observation = await read
        #expect(observation.health.apiServer == .healthy)
        #expect(observation.health.etcdMember == .failing("it does not answer"))
        #expect(observation.health.quorum == .healthy)
        guard case .hostFailing = HealthVerdict.judge(observation.health) else {
            Issue.record("\(HealthVerdict.judge(observation.health))")
            return
        }
    }

    @Test("A host is at fault if its own part of the control plane is down, even if other hosts have theirs")
    func ownControlPlane() async throws {
        func ready<Kind: TypedResource>(_ object: Kind, _ status: Condition.Status) -> HTTPResponse {
            var object = object
            object.set(Condition("Ready", status, reason: "Test", message: ""), now: Timestamp(seconds: 0))
            return HTTPResponse(object.json)
        }
        let node = ready(Node(name: TestHost.name), .isTrue)
        let scheduler = ready(Pod(namespace: "kube-system", name: "kube-scheduler-host-1"), .isFalse)
        // kubelet has not reported on this pod.
        let manager = HTTPResponse(Pod(namespace: "kube-system", name: "kube-controller-manager-host-1").json)
        let members: JSONValue = ["members": [["ID": "26", "name": "host-1"], ["ID": "27", "name": "host-2"]]]
        let files = TestHost.controlPlaneFiles.merging(["/etc/kubernetes/admin.conf": TestHost.kubeconfig]) { $1 }
        let host = try TestHost(files: files) { call in
            if call.url == "https://\(TestHost.address):6443/readyz" { return HTTPResponse(status: 500) }
            if call.url.hasSuffix("/nodes/host-1") { return node }
            if call.url.hasSuffix("/kube-scheduler-host-1") { return scheduler }
            if call.url.hasSuffix("/kube-controller-manager-host-1") { return manager }
            return call.url.hasSuffix("member/list") ? HTTPResponse(members) : try await Self.answers(call)
        }
        let health = await reader(host).read().health
        #expect(health.apiServer == .healthy)
        guard case .hostFailing(let findings) = HealthVerdict.judge(health) else {
            Issue.record("\(HealthVerdict.judge(health))")
            return
        }
        #expect(findings.map(\.subject) == ["probe own API server", "probe kube-scheduler-host-1"])
    }

    struct Network: Sendable, CustomTestStringConvertible {
        var testDescription: String
        /// The output of `ip` for the interfaces with the host's address, and for all that are up.
        var holders: String
        var running = ""
        var isHealthy = true
    }

    private static let networks = [
        Network(testDescription: "an interface has the address", holders: #"[{}, {"ifname": "eth0"}]"#),
        Network(
            testDescription: "there is no network card", holders: "[{}]",
            running:
                #"""
                [{"ifname": "lo", "flags": ["UP"]},
                 {"ifname": "cni0", "flags": ["NO-CARRIER"], "linkinfo": {"info_kind": "bridge"}}]
                """#,
            isHealthy: false),
        Network(
            testDescription: "the card has no address", holders: "[]",
            running: #"[{"ifname": "eth0", "flags": ["UP", "LOWER_UP"]}]"#, isHealthy: false),
        Network(
            testDescription: "the cable is unplugged", holders: "[]",
            running: #"[{"ifname": "eth0", "flags": ["NO-CARRIER", "UP"]}]"#),
        Network(
            testDescription: "the cable of a card in a bond is unplugged", holders: "[]",
            running: #"[{"ifname": "eth0", "flags": ["NO-CARRIER", "UP"], "linkinfo": {"info_slave_kind": "bond"}}]"#),
        Network(testDescription: "ip prints nothing", holders: ""),
        Network(testDescription: "ip prints invalid output", holders: "eth0"),
    ]

    @Test("The network fails if no interface has the address, unless a cable is out", arguments: networks)
    func network(_ network: Network) async throws {
        let commands = RecordedCommands { command in
            let text = command.arguments.contains(TestHost.address) ? network.holders : network.running
            return CommandResult(.exited(0), output: Array(text.utf8))
        }
        let observation = await reader(try TestHost(commands: commands, answers: Self.answers)).read()
        #expect((observation.health.network == .healthy) == network.isHealthy)
    }

    @Test("A host without an etcd member reports no health for one")
    func worker() async throws {
        let host = try TestHost(answers: Self.answers)
        let observation = await reader(host).read()
        #expect(observation.hasEtcdMember == false)
        #expect(observation.health.etcdMember == nil)
        #expect(observation.health.quorum == .unknown)
        #expect(observation.health.kubelet == .healthy)
    }
}
