import CorbelAPI
import Effects
import HostStateMachine
import KubeClient
import SiteServices
import TestSupport
import Testing

@testable import HostAgent
@testable import HostStorage

@Suite("Health of a host", .timeLimit(.minutes(1)))
struct HealthReaderTests {
    private func reader(_ host: TestHost) -> HealthReader {
        HealthReader(
            effects: host.effects, hostName: TestHost.name, address: TestHost.address,
            site: host.site, record: StateStore(directory: "/var/lib/corbel", files: host.files))
    }

    private static let responses: @Sendable (HTTPRequest) async throws -> HTTPResponse = { request in
        if request.url.hasSuffix("/readyz") { return HTTPResponse(status: 200) }
        if request.url.hasSuffix("maintenance/status") { return HTTPResponse(["leader": "26"]) }
        if request.url.hasSuffix("member/list") { return HTTPResponse(["members": [["ID": "26", "name": "host-1"]]]) }
        return HTTPResponse([:])
    }

    @Test("Reading the health takes no time if every server responds")
    func returnsWithoutDelay() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles, responses: Self.responses)
        let start = host.time.uptime
        let observation = await reader(host).read()
        #expect(host.time.uptime == start)
        #expect(observation.health.nodeService == .healthy)
        #expect(observation.health.apiServer == .healthy)
        #expect(observation.health.datastoreMember == .healthy)
        #expect(observation.health.quorum == .healthy)
        #expect(observation.health.datastoreMembers == 1)
        #expect(observation.datastore?.id == "1a")
        #expect(observation.datastore?.isLeader == true)
        #expect(await host.time.waitForSleepers(0), "no timeout is left running")
    }

    @Test("An alarm of etcd fails the API server, although that is ready")
    func reportsAlarm() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { request in
            guard request.url.hasSuffix("maintenance/status") else { return try await Self.responses(request) }
            return HTTPResponse(["leader": "26", "errors": ["memberID:26 alarm:NOSPACE "]])
        }
        let health = await reader(host).read().health
        #expect(health.datastoreAlarm == .noSpace && health.apiServer == .failing("etcd refuses writes (NOSPACE)"))
    }

    @Test("A host with an etcd member reports all members, whether or not they have started")
    func reportsAllMembers() async throws {
        let members: JSONValue = [
            "members": [
                ["ID": "26", "name": "host-1", "clientURLs": ["https://192.0.2.11:2379"]],
                ["ID": "27", "isLearner": true, "peerURLs": ["https://192.0.2.12:2380"]],
            ]
        ]
        let host = try TestHost(files: TestHost.controlPlaneFiles) { request in
            request.url.hasSuffix("member/list") ? HTTPResponse(members) : try await Self.responses(request)
        }
        let expected: JSONValue = [
            ["id": "1a", "name": "host-1", "address": "192.0.2.11", "learner": false],
            ["id": "1b", "name": "", "address": "192.0.2.12", "learner": true],
        ]
        #expect(await reader(host).read().datastore?.json["members"] == expected)
    }

    @Test(
        "A Node that lacks only a pod network is distinguished from a failing one", arguments: [true, false])
    func nodeWithoutNetwork(lacksOnlyNetwork: Bool) async throws {
        let network = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady"
        var node = Node(name: TestHost.name)
        node.set(
            Condition(
                .ready, .isFalse, reason: "KubeletNotReady",
                message: lacksOnlyNetwork ? network : "[container runtime is down, \(network)]"),
            now: Timestamp(seconds: 0))
        let response = HTTPResponse(node.json)
        let files = ["/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "ca"]
        let host = try TestHost(files: files) { request in
            request.url.hasSuffix("/nodes/\(TestHost.name)") ? response : try await Self.responses(request)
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
        node.set(Condition(.ready, .isTrue, reason: "KubeletReady"), now: Timestamp(seconds: 0))
        let bootID = try await ScriptedPower().bootID()
        node.json["status", "nodeInfo", "bootID"] = .string(isOfThisBoot ? bootID : "earlier")
        let response = HTTPResponse(node.json)
        let host = try TestHost(files: Self.workerFiles) { request in
            request.url.hasSuffix("/nodes/\(TestHost.name)") ? response : try await Self.responses(request)
        }
        let stale = HealthSignal.failing("no status from kubelet since the boot")
        #expect(await reader(host).read().health.node == (isOfThisBoot ? .healthy : stale))
    }

    @Test(
        "A worker checks the system pods of DaemonSets on its own node",
        arguments: [
            ("system-node-critical", "DaemonSet", false), ("", "DaemonSet", true),
            ("system-cluster-critical", "StatefulSet", true),
        ])
    func checksSystemPods(priorityClass: String, owner: String, isHealthy: Bool) async throws {
        var pod = Pod(namespace: "kube-system", name: "proxy")
        pod.spec = ["nodeName": .string(TestHost.name), "priorityClassName": .string(priorityClass)]
        pod.json["metadata", "ownerReferences"] = [
            ["apiVersion": "apps/v1", "kind": .string(owner), "name": "proxy", "uid": "1", "controller": true]
        ]
        pod.json["status", "containerStatuses"] = [["state": ["waiting": ["reason": "CrashLoopBackOff"]]]]
        let list: JSONValue = [
            "apiVersion": "v1", "kind": "PodList", "metadata": ["resourceVersion": "1"], "items": [pod.json],
        ]
        let host = try TestHost(files: Self.workerFiles) { request in
            guard request.url.contains("/api/v1/pods") else { return try await Self.responses(request) }
            let isOwnNode = request.url.contains("spec.nodeName") && request.url.contains(TestHost.name)
            return isOwnNode ? HTTPResponse(list) : HTTPResponse(status: 403)
        }
        let failing = HealthSignal.failing("the system pod kube-system/proxy on host-1 is not ready (CrashLoopBackOff)")
        #expect(await reader(host).read().health.systemPods == (isHealthy ? .healthy : failing))
    }

    @Test("Requests to unresponsive servers time out together and delay no other check")
    func timesOutConcurrently() async throws {
        let time = ManualClock()
        let files = TestHost.controlPlaneFiles.merging(["/var/lib/corbel/datastore-members": "3"]) { $1 }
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
        #expect(observation.health.nodeService == .healthy)
        #expect(observation.health.apiServer == .failing("not responding"))
        #expect(observation.health.node == .unknown)
        #expect(observation.health.datastoreMember == .failing("not responding"))
        #expect(observation.health.quorum == .failing("not confirmed by any member"))
        #expect(observation.hasDatastoreMember == true)
        #expect(observation.health.datastoreMembers == 3, "the last known number of members is kept")
    }

    @Test("A host is at fault if its etcd member is unreachable while another host's API server is ready")
    func blamesHostForUnreachableMember() async throws {
        let time = ManualClock()
        let files = TestHost.controlPlaneFiles.merging(["/var/lib/corbel/datastore-members": "3"]) { $1 }
        let host = try TestHost(files: files) { request in
            if request.url.contains(":2379") { try await time.sleep(for: .seconds(3600)) }
            return HTTPResponse(status: 200)
        }
        let reader = reader(host)
        async let read = reader.read()
        try #require(await time.waitForSleepers(2))
        try #require(await host.time.waitForSleepers(2))
        host.time.pass(.seconds(5))
        let observation = await read
        #expect(observation.health.apiServer == .healthy)
        #expect(observation.health.datastoreMember == .failing("not responding"))
        #expect(observation.health.quorum == .healthy)
        guard case .hostFailing = HealthVerdict.evaluate(observation.health) else {
            Issue.record("\(HealthVerdict.evaluate(observation.health))")
            return
        }
    }

    @Test("A host is at fault if its own part of the control plane is down, even if other hosts have theirs")
    func blamesHostForLocalControlPlane() async throws {
        func ready<Kind: TypedResource>(_ object: Kind, _ status: Condition.Status) -> HTTPResponse {
            var object = object
            object.set(Condition(.ready, status, reason: "Test", message: ""), now: Timestamp(seconds: 0))
            return HTTPResponse(object.json)
        }
        let node = ready(Node(name: TestHost.name), .isTrue)
        let scheduler = ready(Pod(namespace: "kube-system", name: "kube-scheduler-host-1"), .isFalse)
        // kubelet has not reported on this pod.
        let manager = HTTPResponse(Pod(namespace: "kube-system", name: "kube-controller-manager-host-1").json)
        let members: JSONValue = ["members": [["ID": "26", "name": "host-1"], ["ID": "27", "name": "host-2"]]]
        let files = TestHost.controlPlaneFiles.merging(["/etc/kubernetes/admin.conf": TestHost.kubeconfig]) { $1 }
        let host = try TestHost(files: files) { request in
            if request.url == "https://\(TestHost.address):6443/readyz" { return HTTPResponse(status: 500) }
            if request.url.hasSuffix("/nodes/host-1") { return node }
            if request.url.hasSuffix("/kube-scheduler-host-1") { return scheduler }
            if request.url.hasSuffix("/kube-controller-manager-host-1") { return manager }
            return request.url.hasSuffix("member/list") ? HTTPResponse(members) : try await Self.responses(request)
        }
        let health = await reader(host).read().health
        #expect(health.apiServer == .healthy)
        guard case .hostFailing(let findings) = HealthVerdict.evaluate(health) else {
            Issue.record("\(HealthVerdict.evaluate(health))")
            return
        }
        #expect(findings.map(\.subject) == ["local API server", "kube-scheduler-host-1"])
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
    func checksNetwork(_ network: Network) async throws {
        let commands = RecordedCommands { command in
            let text = command.arguments.contains(TestHost.address) ? network.holders : network.running
            return CommandResult(.exited(0), output: Array(text.utf8))
        }
        let observation = await reader(try TestHost(commands: commands, responses: Self.responses)).read()
        #expect((observation.health.network == .healthy) == network.isHealthy)
    }

    @Test("A host without an etcd member reports no health for one")
    func reportsNoMemberOnWorker() async throws {
        let host = try TestHost(responses: Self.responses)
        let observation = await reader(host).read()
        #expect(observation.hasDatastoreMember == false)
        #expect(observation.health.datastoreMember == nil)
        #expect(observation.health.quorum == .unknown)
        #expect(observation.health.nodeService == .healthy)
    }
}
