import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import KubeClient
import Synchronization
import TestSupport
import Testing

@testable import HostAgent

@Suite("Actions on a host", .timeLimit(.minutes(1)))
struct ActionExecutorTests {
    private let render =
        "kubeadm init phase kubelet-start --dry-run --config /etc/kubernetes/corbel/scratch/kubeadm.json"

    private func state(_ version: String) -> HostState {
        HostState(revision: "r-\(version)", osVersion: "1", osImage: "os:1", osDigest: "", kubernetesVersion: version)
    }

    /// Returns the local copy of the settings of `state("1.33.6")`.
    private func settings(_ role: HostPool.Role = .worker) -> JSONValue {
        ["revision": "r-1.33.6", "distribution": "kubeadm", "cluster": "shop-1", "role": .string(role.rawValue)]
    }

    /// Returns the programs of a host that has no network interfaces.
    private func commands(ofKubernetes version: String) -> RecordedCommands {
        RecordedCommands {
            CommandResult(.exited(0), output: Array(($0.program == "ip" ? "[]" : "Kubernetes v\(version)").utf8))
        }
    }

    /// Records its writes among the commands.
    private struct RecordedBootLoader: BootLoader {
        let commands: RecordedCommands

        func readBlock(_ index: Int) async throws -> [UInt8] { [] }
        func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws { _ = try await commands.run(Command("commit")) }
    }

    @Test(
        "A commit disables the kernel's trial panics, and succeeds on a kernel without those settings",
        arguments: [0, 1])
    func commitDisablesKernelPanics(status: Int32) async throws {
        var host = try TestHost(commands: RecordedCommands(.exited(status)))
        host.bootLoader = RecordedBootLoader(commands: host.commands)
        let write = BootBlocks.initial(committed: .a).write(BootVariables(committed: .b))
        _ = try await host.executor.perform(.commit(write)) { _ in }
        let lines = host.commands.lines
        #expect(lines.count == 2 && lines.last == "commit")
        #expect(lines.first?.contains("echo 0 | tee hung_task_panic softlockup_panic") == true)
    }

    @Test("A worker upgrades even if its kubelet may read no Node but its own")
    func workerUpgrades() async throws {
        let settings: JSONValue = ["distribution": "kubeadm", "cluster": "shop-1", "role": "worker", "mode": "Join"]
        let files = [
            "/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "CA",
            "/var/lib/corbel/settings.json": settings.encodedText,
        ]
        let host = try TestHost(files: files) { request in
            if request.url.hasSuffix("/readyz") { return HTTPResponse(status: 200) }
            guard request.url.hasSuffix("/api/v1/nodes/\(TestHost.name)") else {
                throw StatusError(.forbidden, "the node authorizer allows a node to read itself")
            }
            return HTTPResponse(["apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(TestHost.name)]])
        }
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.33.6"), to: state("1.33.7"))
        _ = try await host.executor.perform(.runSteps(upgrade)) { _ in }
        #expect(host.commands.lines.filter { !$0.hasPrefix("sh ") } == ["kubeadm upgrade node", render, "sync"])
    }

    @Test("With spec.fips, a host joins and accepts a new OS image only in FIPS mode", arguments: [nil, "0\n", "1\n"])
    func requiresFIPSKernel(mode: String?) async throws {
        var settings = settings()
        settings["fips"] = true
        var files = ["/var/lib/corbel/settings.json": settings.encodedText]
        files["/proc/sys/crypto/fips_enabled"] = mode
        let operations: [HostAction.Operation] = [
            .runSteps(.bootstrap(state("1.33.6"))), .applyConfiguration(state("1.33.6"), at: .task(restartsNode: true)),
        ]
        for operation in operations {
            // The check of the version is the next one, and ends the operation.
            let host = try TestHost(files: files, commands: commands(ofKubernetes: "1.34.0"))
            let failure = await #expect(throws: HostFailure.self) {
                _ = try await host.executor.perform(operation) { _ in }
            }
            let expected = mode == "1\n" ? "kubelet 1.34.0" : "spec.fips"
            #expect(failure?.message.contains(expected) == true)
        }
    }

    /// Creates a worker whose other slot has this version of Kubernetes.
    private func worker(
        withNewSystem version: String, _ commands: RecordedCommands = RecordedCommands(.exited(0))
    ) throws -> TestHost {
        let settings: JSONValue = [
            "distribution": "kubeadm", "cluster": "shop-1", "role": "worker", "mode": "Join",
        ]
        let files = [
            "/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "CA",
            "/var/lib/corbel/settings.json": settings.encodedText,
        ]
        var host = try TestHost(files: files, commands: commands) { _ in
            HTTPResponse(["apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(TestHost.name)]])
        }
        host.inactiveSlot = RecordedCommands(.exited(0), output: "Kubernetes v\(version)")
        return host
    }

    @Test("Before the reboot, the new slot's kubeadm upgrades Kubernetes, and the old kubelet keeps running")
    func upgradesFromNewSlot() async throws {
        let host = try worker(withNewSystem: "1.34.3")
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.33.6"), to: state("1.34.3"), fromNewSlot: true)
        _ = try await host.executor.perform(.runSteps(upgrade)) { _ in }
        #expect(
            host.inactiveSlot.lines == [
                "kubelet --version", "/usr/lib/corbel/import-images --next", "kubeadm upgrade node", render,
            ])
        #expect(host.commands.lines.filter { !$0.hasPrefix("sh ") } == ["sync"] && host.restarts.names == [])
    }

    @Test("A new slot with another version of Kubernetes than the revision's fails before anything changes")
    func otherVersionInNewSlot() async throws {
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.33.6"), to: state("1.34.3"), fromNewSlot: true)
        for operation in [HostAction.Operation.prepareSlot(kubernetesVersion: "1.34.3"), .runSteps(upgrade)] {
            let host = try worker(withNewSystem: "1.34.0")
            let failure = await #expect(throws: HostFailure.self) {
                _ = try await host.executor.perform(operation) { _ in }
            }
            #expect(failure?.kind == .invalid && failure?.message.contains("kubelet 1.34.0") == true)
            #expect(host.inactiveSlot.lines == ["kubelet --version"])
        }
    }

    @Test("The new image's kubeadm upgrades Kubernetes before that image is active; a rollback activates the old first")
    func upgradesFromNewImage() async throws {
        let (old, new) = (String(repeating: "1", count: 64), String(repeating: "2", count: 64))
        var (from, to) = (state("1.33.6"), state("1.34.3"))
        from.kubernetesImage = "k8s:1@sha256:\(old)"
        to.kubernetesImage = "k8s:2@sha256:\(new)"
        let host = try worker(withNewSystem: "", RecordedCommands(.exited(0), output: "Kubernetes v1.34.3"))
        let procedures: [HostProcedure] = [.upgradeKubernetes(from: from, to: to), .undoUpgrade(from: to, to: from)]
        for procedure in procedures { _ = try await host.executor.perform(.runSteps(procedure)) { _ in } }
        let root = "/run/corbel-kubernetes/\(new)"
        let expected = [
            "/usr/lib/corbel/kubernetes-image mount \(new)", "\(root)/usr/bin/kubelet --version",
            "/usr/lib/corbel/import-images --next \(root)/usr/share/corbel/images",
            "\(root)/usr/bin/kubeadm upgrade node", "\(root)/usr/bin/\(render)",
            "/usr/lib/corbel/kubernetes-image activate \(old)",
        ]
        #expect(host.commands.lines.filter { $0.hasPrefix("/") } == expected)
        #expect(host.restarts.names == [] && host.inactiveSlot.lines == [])
    }

    @Test("The only control-plane host continues an upgrade that has left it without an API server")
    func loneHostUpgrades() async throws {
        let isUp = Mutex(false)
        let commands = RecordedCommands { command in
            // This writes the manifest that a power cut has lost.
            if command.arguments.contains("apiserver") { isUp.withLock { $0 = true } }
            return CommandResult(.exited(0))
        }
        var host = try controlPlaneHost(members: "1", commands) { isUp.withLock { $0 } }
        host.skippingTime = SkippingClock()
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.34.2"), to: state("1.35.0"))
        _ = try await host.executor.perform(.runSteps(upgrade)) { _ in }
        #expect(host.commands.lines.contains { $0.hasPrefix("kubeadm upgrade apply --yes v1.35.0") })
    }

    @Test("A rollback reports what the manifest of etcd shows, and succeeds without that", arguments: [true, false])
    func reportsUpgradedEtcd(isReadable: Bool) async throws {
        let commands = RecordedCommands { command in
            guard command.arguments.last?.contains("stays upgraded") == true else { return CommandResult(.exited(0)) }
            return CommandResult(.exited(isReadable ? 0 : 1), output: Array("etcd stays\n".utf8))
        }
        let host = try controlPlaneHost(members: "1", commands) { true }
        let undo = HostProcedure.undoUpgrade(from: state("1.34.3"), to: state("1.34.2"))
        let result = try await host.executor.perform(.runSteps(undo)) { _ in }
        #expect(result.cannotBeUndone == [isReadable ? "etcd stays" : "the host's datastore member may stay upgraded"])
    }

    @Test("One of several control-plane hosts waits for an API server before it checks who has upgraded")
    func waitsForAPIServerBeforeListingNodes() async throws {
        let isUp = Mutex(false)
        let host = try controlPlaneHost(members: "3", RecordedCommands(.exited(0))) { isUp.withLock { $0 } }
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.34.2"), to: state("1.35.0"))
        async let done = host.executor.perform(.runSteps(upgrade)) { _ in }
        #expect(await host.time.waitForSleepers(1))
        isUp.withLock { $0 = true }
        host.time.pass(.seconds(1))
        await passKubeletCheck(on: host)
        _ = try await done
        #expect(
            host.commands.lines.contains { $0.hasPrefix("kubeadm upgrade node") },
            "the other host has upgraded the cluster already")
    }

    @Test("The hourly stages do not run while a task changes the system")
    func reconcileStageWaitsForTask() async throws {
        let isUp = Mutex(false)
        let host = try controlPlaneHost(members: "3", RecordedCommands(.exited(0))) { isUp.withLock { $0 } }
        let settings: JSONValue = [
            "distribution": "kubeadm", "cluster": "shop-1", "role": "control-plane",
            "osValues": ["stages": ["reconcile": [["commands": ["hourly"]]]]],
        ]
        try await host.files.writeDurably("/var/lib/corbel/settings.json", settings.encoded, mode: 0o600)
        let executor = host.executor
        let upgrade = HostProcedure.upgradeKubernetes(from: state("1.34.2"), to: state("1.35.0"))
        try await withThrowingTaskGroup(of: Void.self) { group in
            group.addTask { try await host.run([ReconcileStageController(executor: executor)]) }
            #expect(await host.time.waitForSleepers(1))
            host.time.pass(.seconds(3599))
            group.addTask { _ = try await executor.perform(.runSteps(upgrade)) { _ in } }
            // The upgrade waits for an API server.
            #expect(await host.time.waitForSleepers(2))
            host.time.pass(.seconds(1))
            while executor.configurationLock.waitingCount == 0, !Task.isCancelled { await Task.yield() }
            #expect(await host.time.waitForSleepers(1))
            isUp.withLock { $0 = true }
            host.time.pass(.seconds(1))
            await passKubeletCheck(on: host)
            try await group.next()
            #expect(host.commands.lines.contains { $0.hasPrefix("kubeadm upgrade node") })
            // The stages have run once their next hour starts.
            #expect(await host.time.waitForSleepers(1))
            let afterUpgrade = host.commands.lines.drop { !$0.hasPrefix("kubeadm upgrade node") }
            #expect(afterUpgrade.contains { $0.hasPrefix("sh -c eval") })
            group.cancelAll()
        }
    }

    /// Lets the time pass for which kubelet has to stay active.
    private func passKubeletCheck(on host: TestHost) async {
        #expect(await host.time.waitForSleepers(1))
        host.time.pass(.seconds(5))
    }

    /// Creates a control-plane host with a peer that runs 1.35.0. The cluster responds only while `isUp` returns true.
    private func controlPlaneHost(
        members: String, _ commands: RecordedCommands, isUp: @escaping @Sendable () -> Bool
    ) throws -> TestHost {
        let settings: JSONValue = ["distribution": "kubeadm", "cluster": "shop-1", "role": "control-plane"]
        let files = TestHost.controlPlaneFiles.merging([
            "/etc/kubernetes/admin.conf": TestHost.kubeconfig, "/var/lib/corbel/datastore-members": members,
            "/var/lib/corbel/settings.json": settings.encodedText,
        ]) { $1 }
        func node(_ name: String, _ version: String) -> JSONValue {
            [
                "apiVersion": "v1", "kind": "Node",
                "metadata": ["name": .string(name), "labels": [WellKnown.controlPlaneNode: ""]],
                "status": [
                    "nodeInfo": ["kubeletVersion": .string(version)],
                    "conditions": [["type": "Ready", "status": "True"]],
                ],
            ]
        }
        let (own, other) = (node(TestHost.name, "v1.34.2"), node("host-2", "v1.35.0"))
        let pods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"].map { name -> JSONValue in
            ["metadata": ["name": .string("\(name)-host-1"), "annotations": ["kubernetes.io/config.hash": "1"]]]
        }
        return try TestHost(files: files, commands: commands) { request in
            guard isUp() else { throw StatusError(.serviceUnavailable, "no response") }
            if request.url.hasSuffix("/proxy/pods") { return HTTPResponse(["items": .array(pods)]) }
            if request.url.contains("/kube-system/pods/") { return HTTPResponse(pods[0]) }
            if request.url.hasSuffix("/nodes") { return HTTPResponse(["items": [own, other]]) }
            if request.url.hasSuffix("/member/list") {
                return HTTPResponse(["members": [["ID": "1", "name": .string(TestHost.name)]]])
            }
            return HTTPResponse(own)
        }
    }

    @Test("The snapshot from before an upgrade is kept, and each later attempt takes exactly one of its own")
    func snapshotsBeforeUpgrades() async throws {
        let directory = "/var/lib/corbel/snapshots"
        let first = "\(directory)/1-before-r2.db"
        // The first snapshot cannot be checked, as when the agent stops during the check.
        let commands = RecordedCommands { command in
            command.arguments.contains(first)
                ? CommandResult(.signalled(15)) : CommandResult(.exited(0), output: Array("{}".utf8))
        }
        let host = try TestHost(files: [first: "etcd"], commands: commands)
        for (task, file) in [("u-2", "2-before-r2-u-2"), ("u-2", "2-before-r2-u-2"), ("u-3", "3-before-r2-u-3")] {
            let operation = HostAction.Operation.snapshotDatastore("before-r2", before: task)
            let result = try await host.executor.perform(operation) { _ in }
            #expect(result.snapshot?.path == "\(directory)/\(file).db")
            // Fakes etcdctl, which would write this file.
            try await host.files.writeDurably("\(directory)/\(file).db", Array("etcd".utf8), mode: 0o600)
            #expect(host.files.texts[first] != nil)
        }
        #expect(host.commands.lines.filter { $0.contains("snapshot save") }.count == 2)
    }

    @Test(
        "A restart that names no service restarts the distribution's node service",
        arguments: [([], ["kubelet"]), (["containerd"], ["containerd"])] as [([String], [String])])
    func restartsNodeServiceByDefault(named: [String], restarted: [String]) async throws {
        let host = try TestHost()
        _ = try await host.executor.perform(.restartServices(named)) { _ in }
        #expect(host.restarts.names == restarted)
    }

    @Test("A new EtcdSnapshot replaces an earlier one of the same name")
    func replacesSnapshotOfSameName() async throws {
        let path = "/var/lib/corbel/snapshots/1-daily.db"
        let host = try TestHost(files: [path: "etcd"], commands: RecordedCommands(.exited(0), output: "{}"))
        let result = try await host.executor.perform(.snapshotDatastore("daily", before: nil)) { _ in }
        #expect(result.snapshot?.path == path)
        #expect(host.commands.lines.contains { $0.contains("snapshot save") })
        #expect(host.files.texts[path] == nil, "the earlier snapshot is deleted")
    }

    @Test("What kubeadm writes during a join is on the disk before kubeadm has finished")
    func syncsDuringJoin() async throws {
        let join: JSONValue = ["tokens": ["*": ".."], "issuer": "192.0.2.11", "issuedAt": "2026-01-01T00:00:00Z"]
        let data = ["value": settings(), "join": join].mapValues { Base64.encode($0.encoded) }
        let files = ["/etc/kubernetes/kubelet.conf": TestHost.kubeconfig, "/etc/kubernetes/pki/ca.crt": "CA"]
        let isRegistered = Mutex(false)
        var host = try TestHost(
            files: files, commands: commands(ofKubernetes: "1.33.6")
        ) { request in
            if request.url.contains("/secrets/") { return HTTPResponse(["data": JSONValue(data)]) }
            if request.url.contains("/clusterrevisions/") { return HTTPResponse(["spec": ["distribution": "kubeadm"]]) }
            if request.url.hasSuffix("/readyz") { return HTTPResponse(status: 200) }
            guard isRegistered.withLock({ $0 }) else { throw StatusError(.notFound, "there is no such node") }
            return HTTPResponse(["apiVersion": "v1", "kind": "Node", "metadata": ["name": .string(TestHost.name)]])
        }
        host.hasOwner = true
        let executor = host.executor
        async let done = executor.perform(.runSteps(.bootstrap(state("1.33.6")))) { _ in }
        // One task waits for the node to register, the other for the next sync.
        #expect(await host.time.waitForSleepers(2))
        let count = host.commands.lines.count { $0 == "sync" }
        host.time.pass(.seconds(1))
        #expect(await host.time.waitForSleepers(2))
        #expect(host.commands.lines.count { $0 == "sync" } == count + 1)
        isRegistered.withLock { $0 = true }
        host.time.pass(.seconds(1))
        _ = try await done
    }

    @Test("A Kubernetes version other than the revision's fails every task, but the agent still starts")
    func failsOnVersionMismatch() async throws {
        let host = try TestHost(
            files: ["/var/lib/corbel/settings.json": settings().encodedText],
            commands: commands(ofKubernetes: "1.33.7"))
        let target = state("1.33.6")
        let tasks: [HostAction.Operation] = [
            .applyConfiguration(target, at: .task(restartsNode: true)), .runSteps(.bootstrap(target)),
            .runSteps(.upgradeKubernetes(from: state("1.33.7"), to: target)),
        ]
        for task in tasks {
            let failure = await #expect(throws: HostFailure.self) {
                _ = try await host.executor.perform(task) { _ in }
            }
            #expect(failure?.kind == .invalid)
            #expect(["1.33.6", "1.33.7"].allSatisfy { failure?.message.contains($0) ?? false })
        }
        _ = try await host.executor.perform(.applyConfiguration(target, at: .start)) { _ in }
        #expect(!host.commands.lines.contains { $0.hasPrefix("kubeadm") })
    }

    @Test(
        "Kubelet restarts once for a new configuration, unless the task defers that",
        arguments: [
            (.start, ["kubelet"]), (.task(restartsNode: true), ["kubelet"]), (.task(restartsNode: false), []),
        ]
            as [(ConfigurationOccasion, [String])])
    func restartsNode(_ occasion: ConfigurationOccasion, _ restarted: [String]) async throws {
        let settings = settings()
        let host = try TestHost(
            files: ["/etc/kubernetes/pki/ca.crt": "CA", "/var/lib/corbel/settings.json": settings.encodedText],
            commands: commands(ofKubernetes: "1.33.6"))
        for _ in 1...2 {
            _ = try await host.executor.perform(.applyConfiguration(state("1.33.6"), at: occasion)) { _ in }
            #expect(host.restarts.names == restarted, "the second configuration is the same")
        }
    }

    @Test(
        "A host that applies a configuration is not at fault if the cluster becomes unreachable, unless it caused that",
        arguments: [
            (.worker, nil, "eth0", .unavailable), (.worker, nil, nil, .commandFailed),
            (.controlPlane, "3", "eth0", .unavailable), (.controlPlane, "1", "eth0", .commandFailed),
        ] as [(HostPool.Role, String?, String?, HostFailure.Kind)])
    func attributesOutageToCluster(
        role: HostPool.Role, members: String?, interface: String?, kind: HostFailure.Kind
    ) async throws {
        let isUnreachable = Mutex(false)
        let commands = RecordedCommands { command in
            if command.program == "kubeadm" {
                isUnreachable.withLock { $0 = true }
                return CommandResult(.exited(1))
            }
            let interfaces = interface.map { #"[{"ifname": "\#($0)"}]"# } ?? "[]"
            let output = command.program == "ip" ? interfaces : "Kubernetes v1.33.6"
            return CommandResult(.exited(0), output: Array(output.utf8))
        }
        let settings = settings(role)
        var files = ["/etc/kubernetes/pki/ca.crt": "CA", "/var/lib/corbel/settings.json": settings.encodedText]
        files["/var/lib/corbel/datastore-members"] = members
        var host = try TestHost(files: files, commands: commands) { _ in
            HTTPResponse(status: isUnreachable.withLock { $0 } ? 503 : 200)
        }
        host.skippingTime = SkippingClock()
        // Soon after a boot, an etcd member that does not respond may only be starting.
        try await host.effects.time.sleep(for: DatastoreDowntimeCheck.startupGracePeriod)
        let executor = host.executor
        let failure = await #expect(throws: HostFailure.self) {
            let operation = HostAction.Operation.applyConfiguration(state("1.33.6"), at: .task(restartsNode: false))
            _ = try await executor.perform(operation) { _ in }
        }
        #expect(failure?.kind == kind)
    }
}
