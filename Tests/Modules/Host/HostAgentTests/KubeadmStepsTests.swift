import CorbelAPI
import Distributions
import Effects
import HostStateMachine
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Interrupted kubeadm steps")
struct KubeadmStepsTests {
    private static let initialize = "kubeadm init --skip-phases=preflight --skip-token-print"
    private static let uploadConfig = "kubeadm init phase upload-config all"
    private static let patches = " --patches=/etc/kubernetes/corbel/patches"
    private static let upgradeNode = "kubeadm upgrade node --certificate-renewal=false --etcd-upgrade=false" + patches
    private static let upgradeWithEtcd = "kubeadm upgrade node --certificate-renewal=false" + patches

    /// The files of a control-plane host that the steps read.
    private static let controlPlane = [
        "/etc/kubernetes/pki/ca.crt": "CA", "/var/lib/etcd/member/wal/0.wal": "log",
        "/etc/kubernetes/pki/etcd/ca.crt": "CA", "/etc/kubernetes/pki/etcd/healthcheck-client.crt": "client",
        "/etc/kubernetes/pki/etcd/healthcheck-client.key": "key", manifest("etcd"): "a pod",
        manifest("kube-apiserver"): "a pod", manifest("kube-controller-manager"): "a pod",
        manifest("kube-scheduler"): "a pod",
    ]

    private static func manifest(_ component: String) -> String { "/etc/kubernetes/manifests/\(component).yaml" }

    private func node(_ role: HostPool.Role = .controlPlane, maxPods: Int = 110) -> NodeSpecification {
        NodeSpecification(
            clusterName: "shop-1", nodeName: TestHost.name, address: TestHost.address, role: role,
            kubernetesVersion: "1.33.6", endpointHost: "192.0.2.10", podCIDR: "100.64.0.0/18",
            serviceCIDR: "100.64.64.0/18",
            values: ["cluster": ["config": ["kubeletConfiguration": ["maxPods": JSONValue(maxPods)]]]])
    }

    /// Runs the steps on a host with this disk and this version of kubelet, and returns kubeadm's command lines.
    /// Power fails in the command that contains `word`. Steps that wait for the cluster are left out. etcd and the API
    /// server respond after `startup`. With `showsRendering`, the phases that write into a scratch directory count too.
    private func run(
        _ steps: [HostStep], _ disk: inout [String: String], cutOffAt word: String? = nil, kubelet: String = "1.33.6",
        services: ServiceState = .active, startup: Duration = .zero, showsRendering: Bool = false
    ) async throws -> [String] {
        let commands = RecordedCommands { command in
            if command.program == "kubelet" {
                return CommandResult(.exited(0), output: Array("Kubernetes v\(kubelet)\n".utf8))
            }
            return CommandResult(word.map(command.arguments.contains) ?? false ? .signalled(9) : .exited(0))
        }
        let clock = SkippingClock()
        var host = try TestHost(files: disk, commands: commands, services: services) { request in
            guard clock.uptime >= startup else { throw StatusError(.serviceUnavailable, "connection refused") }
            if request.url.hasSuffix("/member/list") {
                return HTTPResponse(["members": [["ID": "1", "name": .string(TestHost.name)]]])
            }
            return HTTPResponse(["apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(TestHost.name)]])
        }
        host.skippingTime = clock
        let runner = host.steps
        let own = steps.filter { if case .waitFor = $0.operation { false } else { true } }
        if word == nil {
            try await runner.run(own)
        } else {
            await #expect(throws: HostFailure.self) { try await runner.run(own) }
        }
        disk = host.files.texts
        return commands.lines.filter { $0.hasPrefix("kubeadm") || $0.contains("delete pods") && showsRendering }
            .filter { showsRendering || !$0.contains("/scratch/") }.map { $0.replacing(/\s--config \S+/, with: "") }
    }

    @Test("An interrupted `kubeadm init` runs again, and an existing cluster is left alone")
    func repeatsInterruptedInit() async throws {
        var disk: [String: String] = [:]
        let steps = try Kubeadm().initialize(node())
        #expect(
            try await run(steps, &disk, cutOffAt: "--skip-token-print") == [
                "kubeadm init phase preflight", "kubeadm init phase certs ca", Self.initialize,
            ])
        disk["/etc/kubernetes/pki/ca.crt"] = "CA"
        #expect(
            try await run(steps, &disk) == [Self.initialize],
            "preflight would fail on what the first attempt left behind")
        #expect(try await run(steps, &disk) == [])
    }

    @Test(
        "An interrupted `kubeadm join` runs again even if the node has registered",
        arguments: [HostPool.Role.controlPlane, .worker])
    func repeatsInterruptedJoin(_ role: HostPool.Role) async throws {
        var disk = ["/etc/kubernetes/kubelet.conf": TestHost.kubeconfig]
        let steps = try Kubeadm().join(node(role))
        #expect(try await run(steps, &disk, cutOffAt: "join") == ["kubeadm join"])
        #expect(try await run(steps, &disk) == ["kubeadm join"])
        #expect(try await run(steps, &disk) == [])
    }

    @Test("A changed configuration is applied, and is rolled back even if applying it was interrupted")
    func appliesAndRollsBackConfiguration() async throws {
        var disk = Self.controlPlane
        _ = try await run(try Kubeadm().initialize(node()), &disk)
        let (before, after) = (try Kubeadm().configure(node()), try Kubeadm().configure(node(maxPods: 150)))
        #expect(try await run(before, &disk) == [], "nothing has changed")
        disk["/etc/kubernetes/tmp/kubeadm-backup-etcd-2026-01-01/member/snap/db"] = "a copy"
        #expect(try await run(after, &disk, cutOffAt: "upgrade") == [Self.uploadConfig, Self.upgradeNode])
        #expect(!disk.keys.contains { $0.hasPrefix("/etc/kubernetes/tmp") }, "copies of etcd do not pile up")
        #expect(try await run(before, &disk) == [Self.uploadConfig, Self.upgradeNode])
        #expect(try await run(before, &disk) == [])
        disk["/etc/kubernetes/pki/ca.crt"] = nil
        #expect(
            try await run(after, &disk) == [
                "kubeadm init phase control-plane all", Self.uploadConfig, Self.upgradeNode,
            ],
            "the manifest of an API server that is unreachable is written first")
    }

    @Test("An agent that starts during an upgrade does not undo it", arguments: [true, false])
    func agentStartKeepsUpgrade(isCutOff: Bool) async throws {
        var disk = Self.controlPlane
        _ = try await run(try Kubeadm().initialize(node()), &disk)
        var next = node()
        next.kubernetesVersion = "1.34.2"
        let upgrade = try Kubeadm().upgrade(next, from: "1.33.6", isFirst: false)
        let commands = [Self.uploadConfig, "kubeadm upgrade node" + Self.patches]
        #expect(try await run(upgrade, &disk, cutOffAt: isCutOff ? "upgrade" : nil, kubelet: "1.34.2") == commands)
        #expect(try await run(try Kubeadm().configure(node()), &disk, kubelet: "1.34.2") == [])
        #expect(try await run(upgrade, &disk, kubelet: "1.34.2") == (isCutOff ? commands : []))
        #expect(
            try await run(try Kubeadm().configure(node()), &disk) == [Self.uploadConfig, Self.upgradeNode],
            "the previous OS image runs its own version again")
    }

    @Test("A kubelet that does not start gets its configuration before any step waits for the cluster")
    func startsKubelet() async throws {
        let (start, next) = ("kubeadm init phase kubelet-start", node(maxPods: 150))
        let lists = [
            try Kubeadm().upgrade(next, from: "1.33.5", isFirst: false), try Kubeadm().configure(next),
        ]
        for steps in lists {
            for (state, isStarted) in [(ServiceState.activating, true), (.active, false)] {
                var disk = Self.controlPlane
                #expect(try await run(steps, &disk, services: state).contains(start) == isStarted)
            }
            let first = keepingAddress(steps).first { step in
                if case .waitFor = step.operation { return true }
                return step.name == "start kubelet with its configuration"
            }
            #expect(first?.name == "start kubelet with its configuration")
        }
    }

    @Test("A manifest lost in a power cut is rendered again, but etcd's only if the member has its data")
    func rendersLostManifests() async throws {
        let lists = [
            try Kubeadm().upgrade(node(), from: "1.33.5", isFirst: false), try Kubeadm().configure(node()),
        ]
        let (etcd, scheduler) = ("kubeadm init phase etcd local", "kubeadm init phase control-plane scheduler")
        for steps in lists {
            var disk = Self.controlPlane
            #expect(try await !run(steps, &disk).contains { $0 == etcd || $0 == scheduler }, "nothing is lost")
            for isMember in [true, false] {
                disk = Self.controlPlane
                disk[Self.manifest("etcd")] = ""
                disk[Self.manifest("kube-scheduler")] = nil
                if !isMember { disk["/var/lib/etcd/member/wal/0.wal"] = nil }
                let lines = try await run(steps, &disk)
                #expect(lines.contains(etcd) == isMember && lines.contains(scheduler))
            }
            let names = steps.map(\.name)
            let rendered = try #require(names.firstIndex(of: "write the manifest of etcd"))
            let started = try #require(names.firstIndex(of: "start kubelet with its configuration"))
            #expect(rendered < started, "before anything waits for the cluster")
        }
    }

    @Test("An etcd member that does not start gets the manifest of the configuration to which the host rolls back")
    func repairsEtcd() async throws {
        let render = "kubeadm init phase etcd local"
        var disk = Self.controlPlane
        #expect(try await !run(try Kubeadm().configure(node()), &disk).contains(render))
        // Without it, the member is unreachable.
        disk["/etc/kubernetes/pki/etcd/ca.crt"] = nil
        #expect(try await !run(try Kubeadm().configure(node()), &disk).contains(render), "nothing has changed")
        let lines = try await run(try Kubeadm().configure(node(maxPods: 150)), &disk)
        #expect(lines.first == render, "before anything waits for the cluster")
    }

    /// Returns a control-plane host whose etcd member responds at some times.
    private func host(
        _ disk: [String: String], _ commands: RecordedCommands, responds: @escaping @Sendable () -> Bool
    ) throws -> TestHost {
        var host = try TestHost(files: disk, commands: commands) { _ in
            guard responds() else { throw StatusError(.serviceUnavailable, "connection refused") }
            return HTTPResponse(["members": [["ID": "1", "name": .string(TestHost.name)]]])
        }
        host.skippingTime = SkippingClock()
        return host
    }

    @Test("An upgrade fails without a retry if kubeadm succeeds, but the etcd member stays down")
    func failsWithoutEtcd() async throws {
        let host = try host(Self.controlPlane, RecordedCommands(.exited(0))) { false }
        let steps = try Kubeadm().upgrade(node(), from: "1.32.9", isFirst: true)
        let failure = await #expect(throws: HostFailure.self) {
            try await host.steps.run(Array(steps.drop { $0.name != "run kubeadm upgrade" }))
        }
        #expect(failure?.kind == .startFailed)
        #expect(failure?.message.hasSuffix("until the member \(TestHost.name) responds and votes") == true)
    }

    @Test(
        "A rollback leaves an etcd member with the version that starts, and with the next one if neither does",
        arguments: [("next", "next"), ("previous", "previous"), ("neither", "next")])
    func restoresEtcdVersion(working: String, expected: String) async throws {
        let saved = "/etc/kubernetes/corbel/unresponsive-etcd.yaml"
        let version = Mutex("next")
        let commands = RecordedCommands { command in
            let line = command.arguments.joined(separator: " ")
            if line.contains("phase etcd local") { version.withLock { $0 = "previous" } }
            if line.contains("cp -p \(saved)") { version.withLock { $0 = "next" } }
            return CommandResult(.exited(0))
        }
        var disk = Self.controlPlane
        disk[saved] = "a pod"
        let host = try host(disk, commands) { version.withLock { $0 == working } }
        try await host.steps.run(try Kubeadm().undoUpgrade(node(), from: "1.34.2").steps)
        #expect(version.withLock { $0 } == expected)
        #expect(host.files.texts[saved] == nil)
    }

    @Test("Without a quorum, a rollback touches only an etcd member that crashes", arguments: [true, false])
    func sparesWaitingEtcd(crashes: Bool) async throws {
        let commands = RecordedCommands { command in
            CommandResult(.exited(crashes && command.arguments.last?.contains("/proc/") == true ? 1 : 0))
        }
        let host = try host(Self.controlPlane, commands) { false }
        try await host.steps.run(try Kubeadm().undoUpgrade(node(), from: "1.34.2").steps)
        #expect(commands.lines.contains { $0.contains("cp -p \(Self.manifest("etcd"))") } == crashes)
    }

    @Test("The manifests of components that are only starting are left alone", arguments: [100, 1000])
    func startingComponents(seconds: Int) async throws {
        var disk = Self.controlPlane
        let lines = try await run(try Kubeadm().configure(node()), &disk, startup: .seconds(seconds))
        let repairs = ["kubeadm init phase etcd local", "kubeadm init phase control-plane all"]
        #expect(lines == (seconds == 100 ? [] : repairs) + [Self.uploadConfig, Self.upgradeWithEtcd])
    }

    @Test("kubelet returns to its host's API server after an interrupted upgrade", arguments: [true, false])
    func pointsKubeletBackAtLocalServer(rollsBack: Bool) async throws {
        let path = "/etc/kubernetes/kubelet.conf"
        func kubeconfig(_ server: String) -> String {
            "clusters:\n- cluster:\n    server: https://\(server)\n  name: shop-1\n"
        }
        var disk = Self.controlPlane
        _ = try await run(try Kubeadm().initialize(node()), &disk)
        disk[path] = kubeconfig("192.0.2.11:6443")
        var next = node()
        next.kubernetesVersion = "1.34.2"
        let upgrade = try Kubeadm().upgrade(next, from: "1.33.6", isFirst: true, restartsNode: false)
        _ = try await run(upgrade, &disk, cutOffAt: "upgrade")
        #expect(disk[path] == kubeconfig("127.0.0.1:6444"))
        _ = try await run(rollsBack ? try Kubeadm().configure(node()) : upgrade, &disk)
        #expect(disk[path] == kubeconfig("192.0.2.11:6443"))
    }

    @Test("A new CPU policy removes the state of the former one, with which kubelet would not start")
    func changesPolicy() async throws {
        let (cpu, memory) = ("/var/lib/kubelet/cpu_manager_state", "/var/lib/kubelet/memory_manager_state")
        for role in [HostPool.Role.controlPlane, .worker] {
            var disk = role == .worker ? [:] : Self.controlPlane
            disk[cpu] = #"{"policyName":"none","defaultCpuSet":"","checksum":1353318690}"#
            disk[memory] = #"{"policyName":"None","machineState":{},"checksum":4294967295}"#
            let before = node(role)
            _ = try await run(try Kubeadm().configure(before), &disk)
            #expect(disk[cpu] != nil && disk[memory] != nil)
            var after = before
            after.values["cluster", "config", "kubeletConfiguration", "cpuManagerPolicy"] = "static"
            _ = try await run(try Kubeadm().configure(after), &disk)
            #expect(disk[cpu] == nil && disk[memory] != nil)
            disk[cpu] = #"{"policyName":"static","defaultCpuSet":"0-3","checksum":1}"#
            _ = try await run(try Kubeadm().configure(before), &disk)
            #expect(disk[cpu] == nil)
        }
    }

    @Test("A control-plane host removes the state of a former CPU policy before it waits for what kubelet runs")
    func startsKubeletWithFormerPolicy() throws {
        for steps in [try Kubeadm().configure(node()), try Kubeadm().upgrade(node(), from: "1.33.5", isFirst: false)] {
            let early = keepingAddress(steps).prefix { if case .waitFor = $0.operation { false } else { true } }
            let names = early.map(\.name)
            let started = try #require(names.firstIndex(of: "start kubelet with its configuration"))
            let removed = try #require(names.firstIndex(of: "remove the state of kubelet's former cpu policy"))
            #expect(started < removed)
        }
    }

    @Test("A worker renders kubelet's configuration itself, whatever the cluster has published")
    func configuresWorker() async throws {
        var disk: [String: String] = [:]
        let render = "kubeadm init phase kubelet-start --dry-run"
        #expect(try await run(Kubeadm().join(node(.worker)), &disk, showsRendering: true) == ["kubeadm join", render])
        for maxPods in [150, 110] {
            var worker = node(.worker, maxPods: maxPods)
            let arguments: JSONValue = ["kubeletExtraArgs": [["name": "pods-per-core", "value": "7"]]]
            worker.values["cluster", "config", "joinConfiguration", "nodeRegistration"] = arguments
            let steps = try Kubeadm().configure(worker)
            #expect(try await run(steps, &disk, showsRendering: true) == [render])
            let input = try #require(disk["/etc/kubernetes/corbel/scratch/kubeadm.json"])
            #expect(input.contains("\"maxPods\": \(maxPods)") && input.contains("pods-per-core"))
            #expect(try await run(steps, &disk, showsRendering: true) == [])
        }
    }

    @Test(
        "A part is applied when its settings change, also back and after an interruption, and only then",
        arguments: [
            ("clusterConfiguration.apiServer.certSANs", ["api.example"], "certs apiserver"),
            ("clusterConfiguration.etcd.local.peerCertSANs", ["etcd.example"], "certs etcd-peer"),
            ("clusterConfiguration.etcd.local.extraArgs", [["name": "metrics", "value": "basic"]], upgradeWithEtcd),
            ("clusterConfiguration.imageRepository", "mirror.example", upgradeWithEtcd),
            ("kubeProxyConfiguration.mode", "nftables", "delete pods"),
        ] as [(String, JSONValue, String)])
    func appliesChangedPart(path: String, value: JSONValue, command: String) async throws {
        var disk = Self.controlPlane
        _ = try await run(Kubeadm().initialize(node()), &disk)
        var changed = node()
        changed.values[path: "cluster.config.\(path)".split(separator: ".").map(String.init)] = value
        for (target, isApplied) in [(changed, true), (node(), true), (node(maxPods: 150), false)] {
            let lines = try await run(Kubeadm().configure(target), &disk, showsRendering: true)
            #expect(lines.contains { $0.contains(command) } == isApplied)
        }
        _ = try await run(Kubeadm().configure(changed), &disk, cutOffAt: "upgrade")
        let rollback = try await run(Kubeadm().configure(node()), &disk, showsRendering: true)
        #expect(rollback.contains { $0.contains(command) })
    }

    /// Leaves out the steps that run only on a host whose address has changed.
    private func keepingAddress(_ steps: [HostStep]) -> [HostStep] {
        steps.filter { !$0.onlyIf.contains(.fileExists("/etc/kubernetes/corbel/address-applied.json")) }
    }

    @Test("A new agent leaves a host of Corbel 0.1 as it is, and the next change also applies the settings of etcd")
    func adoptsEarlierHost() async throws {
        var disk = Self.controlPlane
        disk["/etc/kubernetes/corbel/kubeadm-applied.json"] = try Kubeadm().configuration(node()).text
        #expect(try await run(Kubeadm().configure(node()), &disk, showsRendering: true) == [])
        let changed = try await run(Kubeadm().configure(node(maxPods: 7)), &disk)
        #expect(changed.contains(Self.upgradeWithEtcd) && !changed.contains(Self.upgradeNode), "\(changed)")
    }
}
