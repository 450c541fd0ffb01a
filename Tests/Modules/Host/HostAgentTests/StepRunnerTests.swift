import CorbelAPI
import Effects
import HostStateMachine
import HostStorage
import KubeClient
import Logging
import TestSupport
import Testing

@testable import HostAgent

@Suite("Steps of a host")
struct StepRunnerTests {
    private func runner(_ host: TestHost, _ logger: Logger? = nil) -> StepRunner {
        StepRunner(
            effects: host.effects,
            conditions: ConditionChecker(effects: host.effects, site: host.site, address: TestHost.address),
            logger: logger ?? host.logger)
    }

    private let step = HostStep("initialize", .run(["kubeadm", "init"], timeout: .seconds(60)))

    /// Error output of kubeadm 1.33.
    private static let preflight = """
        W0619 09:32:05.923164  111834 checks.go:846] detected that the sandbox image "registry.k8s.io/pause:3.8" of \
        the container runtime is inconsistent with that used by kubeadm.
        error execution phase preflight: [preflight] Some fatal errors occurred:
        \t[ERROR Port-10250]: Port 10250 is in use
        \t[ERROR FileContent--proc-sys-net-ipv4-ip_forward]: /proc/sys/net/ipv4/ip_forward contents are not set to 1
        [preflight] If you know what you are doing, you can make a check non-fatal with `--ignore-preflight-errors=...`
        To see the stack trace of this error execute with --v=5 or higher

        """
    private static let upgrade = """
        W0619 09:32:05.788153  111834 configset.go:78] Warning: No kubeproxy.config.k8s.io/v1alpha1 config is loaded.
        error execution phase control-plane: couldn't complete the static pod upgrade: context deadline exceeded
        To see the stack trace of this error execute with --v=5 or higher

        """

    @Test(
        "The failure of a program names the step, the exit status and the reason",
        arguments: [
            (
                preflight,
                "[ERROR Port-10250]: Port 10250 is in use; [ERROR FileContent--proc-sys-net-ipv4-ip_forward]: "
                    + "/proc/sys/net/ipv4/ip_forward contents are not set to 1"
            ),
            (
                upgrade,
                "error execution phase control-plane: couldn't complete the static pod upgrade: context deadline "
                    + "exceeded"
            ),
            ("warning: this\n\u{1B}[31mno such\u{7} thing \r\n\n", "[31mno such thing"),
            (String(repeating: "a", count: 999) + "b", "…" + String(repeating: "a", count: 398) + "b"), ("", ""),
        ])
    func reportsReason(_ output: String, _ reason: String) async throws {
        let host = try TestHost(commands: RecordedCommands(.exited(1), errorOutput: output))
        let end = CommandResult.Termination.exited(1)
        await #expect(throws: HostFailure(.commandFailed, "initialize: kubeadm ended with \(end): \(reason)")) {
            try await runner(host).run([step])
        }
    }

    @Test(
        "A preflight check that depends on other nodes does not count against the host",
        arguments: [("CreateJob", HostFailure.Kind.unavailable), ("SystemVerification", .commandFailed)])
    func clusterErrors(_ check: String, _ kind: HostFailure.Kind) async throws {
        let host = try TestHost(commands: RecordedCommands(.exited(1), errorOutput: "\t[ERROR \(check)]: failed\n"))
        var upgrade = step
        upgrade.clusterErrors = ["[ERROR CreateJob]"]
        let failure = await #expect(throws: HostFailure.self) { try await runner(host).run([upgrade]) }
        #expect(failure?.kind == kind)
    }

    @Test(
        "Mirror pods are current only if they have the hash that the running kubelet gives their manifests",
        arguments: [("new", "new", true), ("new", "old", false), ("new", nil, false), (nil, nil, false)]
            as [(String?, String?, Bool)])
    func comparesMirrorPodHashes(kubelet: String?, mirror: String?, areCurrent: Bool) async throws {
        let host = try TestHost(files: ["/etc/kubernetes/admin.conf": TestHost.kubeconfig]) { request in
            let isKubelet = request.url.hasSuffix("/api/v1/nodes/host-1/proxy/pods")
            guard let hash = isKubelet ? kubelet : mirror else { return HTTPResponse(status: 404) }
            let pod: JSONValue = [
                "metadata": ["name": "etcd-host-1", "annotations": ["kubernetes.io/config.hash": .string(hash)]]
            ]
            return HTTPResponse(isKubelet ? ["items": [pod]] : pod)
        }
        #expect(try await host.steps.conditions.holds(.mirrorPodsCurrent(["etcd"], node: "host-1")) == areCurrent)
    }

    @Test("The host's own API server is not ready merely because another one is")
    func checksLocalAPIServer() async throws {
        let host = try TestHost(files: TestHost.controlPlaneFiles) { request in
            HTTPResponse(status: request.url == "https://192.0.2.11:6443/readyz" ? 500 : 200)
        }
        #expect(try await host.steps.conditions.holds(.apiServerReady))
        #expect(try await !host.steps.conditions.holds(.localAPIServerReady))
    }

    @Test("A host waits for an API server that has just started, and has not read its roles yet")
    func treatsForbiddenAsTemporary() async throws {
        let failure = await #expect(throws: HostFailure.self) {
            try await HostFailure.mapping { throw StatusError(.forbidden, "RBAC: role not found") }
        }
        #expect(failure?.kind == .unavailable)
    }

    @Test("A failed step stops those after it, unless it may fail")
    func stopsAtFailedStep() async throws {
        let commands = RecordedCommands { CommandResult(.exited($0.program == "false" ? 1 : 0)) }
        let host = try TestHost(commands: commands)
        let fails = HostStep("fails", .run(["false"], timeout: .seconds(1)))
        let next = HostStep("next", .run(["true"], timeout: .seconds(1)))
        await #expect(throws: HostFailure.self) { try await runner(host).run([fails, next]) }
        #expect(commands.lines == ["false"])
        var harmless = fails
        harmless.mayFail = true
        try await runner(host).run([harmless, next])
        #expect(commands.lines == ["false", "false", "true"])
    }

    @Test("The failure of an optional step is logged")
    func logsFailures() async throws {
        let log = RecordedLog()
        let host = try TestHost(commands: RecordedCommands(.exited(1), errorOutput: "no such thing"))
        var harmless = step
        harmless.mayFail = true
        try await runner(host, log.logger).run([harmless])
        #expect(log.messages.count == 1 && log.messages.first?.contains("no such thing") == true)
    }

    @Test("A step that is already done or not yet due is skipped")
    func skipsStepsThatAreNotDue() async throws {
        let host = try TestHost(files: ["/etc/done": ""])
        var done = step
        done.unless = [.fileExists("/etc/done")]
        var early = step
        early.onlyIf = [.fileExists("/etc/missing")]
        try await runner(host).run([done, early])
        #expect(host.commands.lines == [])
        try await runner(host).run([step])
        #expect(host.commands.lines == ["kubeadm init"])
    }

    @Test("A Node that lacks only a pod network is not its host's fault", arguments: [true, false])
    func missingNetwork(isMissing: Bool) async throws {
        let reason = isMissing ? "NetworkReady=false reason:NetworkPluginNotReady" : "container runtime is down"
        var node = Node(name: TestHost.name)
        node.set(Condition(.ready, .isFalse, reason: "KubeletNotReady", message: reason), now: Timestamp(seconds: 0))
        let response = HTTPResponse(node.json)
        let host = try TestHost(files: ["/etc/kubernetes/kubelet.conf": TestHost.kubeconfig]) { _ in response }
        let wait = HostStep("the node is ready", .waitFor(.nodeReady(TestHost.name), timeout: .zero))
        let failure = await #expect(throws: HostFailure.self) { try await runner(host).run([wait]) }
        #expect(failure?.kind == (isMissing ? .unavailable : .timeout))
    }
}
