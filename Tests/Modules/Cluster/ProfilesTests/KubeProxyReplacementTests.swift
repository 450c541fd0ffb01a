import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("Clusters without kube-proxy")
struct KubeProxyReplacementTests {
    private static let disabled = "clusterConfiguration: {proxy: {disabled: true}}"

    /// Returns a stack with the parts of Cilium's objects that matter here.
    private func stack(
        _ config: String, replaces: Bool = false, apiHost: String? = nil, port: String = "6444"
    ) -> StackFixture {
        let variable =
            apiHost.map {
                "{name: KUBERNETES_SERVICE_HOST, value: '\($0)'}, {name: KUBERNETES_SERVICE_PORT, value: '\(port)'}"
            } ?? ""
        return StackFixture().with {
            $0.kubernetesValues = "cluster: {config: {\(config)}}"
            $0.manifest = """
                apiVersion: v1
                kind: ConfigMap
                metadata: {name: cilium-config}
                data: {kube-proxy-replacement: '\(replaces)'}
                ---
                apiVersion: apps/v1
                kind: DaemonSet
                metadata: {name: cilium}
                spec: {template: {spec: {containers: [{name: cilium-agent, env: [\(variable)]}]}}}
                """
        }
    }

    @Test(
        "Cilium's defaults are refused, however kube-proxy is turned off",
        arguments: [
            ("edge-k8s", disabled), ("edge-k8s", "initConfiguration: {skipPhases: [addon/kube-proxy]}"),
            ("edge-k8s", "initConfiguration: {skipPhases: [addon]}"), ("edge-k3s", "disable-kube-proxy: true"),
        ])
    func refusesDefaults(pack: String, config: String) throws {
        let problems = stack(config).with { $0.infra = $0.infra.replacing("edge-k8s", with: pack) }.problems
        try #require(problems.count == 2)
        #expect(problems.contains { $0.contains("set `kubeProxyReplacement: true`") })
        #expect(problems.contains { $0.contains("set `k8sServiceHost: 127.0.0.1` and `k8sServicePort: 6444`") })
    }

    @Test(
        "Cilium needs a real address of the API server",
        arguments: [
            ("127.0.0.1", "6444", 0), ("auto", "6444", 1), ("127.0.0.1", "", 1), ("localhost", "7445", 1),
            ("kubernetes.default.svc", "443", 1),
        ])
    func needsAddress(host: String, port: String, problems: Int) {
        #expect(stack(Self.disabled, replaces: true, apiHost: host, port: port).problems.count == problems)
    }

    @Test("Cilium's defaults are accepted beside the distribution's kube-proxy, or that of a layer")
    func acceptsKubeProxy() {
        #expect(stack("").problems == [])
        let own = "\n---\n{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: kube-proxy}}"
        #expect(stack(Self.disabled).with { $0.manifest += own }.problems == [])
    }

    @Test("A plan that turns kube-proxy off says what remains of it", arguments: [("", true), (disabled, false)])
    func warnsOfRemains(before: String, warns: Bool) throws {
        var changed = stack(Self.disabled, replaces: true, apiHost: "127.0.0.1")
        changed.running = stack(before, replaces: true, apiHost: "127.0.0.1").revision
        #expect(try #require(changed.resolved).warnings.contains { $0.reason == .kubeProxyRemains } == warns)
    }

    @Test("Without kube-proxy and Cilium, a plan warns that Services may not work")
    func warnsWithoutProxy() throws {
        let other = stack(Self.disabled).with { $0.manifest = "{apiVersion: v1, kind: Namespace, metadata: {name: a}}" }
        #expect(try #require(other.resolved).warnings.contains { $0.reason == .noServiceProxy })
    }
}
