import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("metrics-server")
struct MetricsServerTests {
    private func resolve(_ values: String, addOn: String = "web") -> Resolution {
        var stack = StackFixture()
        stack.kubernetesPack = ""
        stack.kubernetesValues = values
        stack.addOn = stack.addOn.replacing("- name: web\n", with: "- name: \(addOn)\n")
        return ProfileResolver().resolve(stack.input)
    }

    /// Returns the container of metrics-server; `nil` if the revision has none.
    private func container(in resolution: Resolution) throws -> JSONValue? {
        let resolved = if case .resolved(let resolved) = resolution { resolved } else { ResolvedRevision?.none }
        let revision = ClusterRevision(resolved: try #require(resolved), namespace: "site", epoch: 1, sequence: 1)
        #expect(resolved?.warnings.filter { $0.message.contains("metricsServer") }.isEmpty == true)
        let deployment = revision.layers.last?.manifests.first { $0.json["kind"] == "Deployment" }
        return deployment?.json[path: ["spec", "template", "spec", "containers"]]?.arrayValue?.first
    }

    @Test("It is the last layer, unless a profile turns it off or has its own")
    func isDefault() throws {
        #expect(try container(in: resolve("{}"))?["name"] == "metrics-server")
        #expect(try container(in: resolve("metricsServer: {enabled: false}")) == nil)
        #expect(try container(in: resolve("{}", addOn: "metrics-server")) == nil)
    }

    @Test("Its image may come from a variable")
    func takesImage() throws {
        let values = "metricsServer: {image: '{{ .corbel.var.registry }}/metrics:1'}"
        #expect(try container(in: resolve(values))?["image"] == "registry.example/metrics:1")
    }

    @Test("It verifies kubelets if the cluster signs their certificates", arguments: [true, false])
    func verifiesKubelets(isSigned: Bool) throws {
        let values = "cluster: {config: {kubeletConfiguration: {serverTLSBootstrap: \(isSigned)}}}"
        let arguments = try container(in: resolve(values))?["args"]?.arrayValue
        #expect(arguments?.contains("--kubelet-insecure-tls") == !isSigned)
    }

    @Test("A value of another type is refused", arguments: ["enabled: 'no'", "image: 3"])
    func refusesValue(value: String) {
        let problems = if case .invalid(let found) = resolve("metricsServer: {\(value)}") { found.count } else { 0 }
        #expect(problems == 1)
    }
}
