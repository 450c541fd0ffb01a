import CorbelAPI
import Profiles
import Revisions
import Testing

@Suite("Layers in place of built-in add-ons")
struct AddOnReplacementTests {
    private static let api = StackFixture.object("apiregistration.k8s.io/v1", "APIService", "v1beta1.metrics.k8s.io")
    private static let service = StackFixture.object("v1", "Service", "dns", "spec: {clusterIP: 100.64.64.10}")
    private static let withoutDNS = "initConfiguration: {skipPhases: [addon/coredns]}"

    private static func workload(_ name: String, _ image: String, label: String = "a", args: String = "") -> String {
        let labels = "{k8s-app: \(label)}"
        let container = "{name: a, image: 'r.example/\(image):1', args: [\(args)]}"
        let pod = "{metadata: {labels: \(labels)}, spec: {containers: [\(container)]}}"
        return StackFixture.object(
            "apps/v1", "Deployment", name, "spec: {selector: {matchLabels: \(labels)}, template: \(pod)}")
    }

    /// The value of `cluster.config`, the objects of a chart, and a part of the only warning, if there is one.
    static let rows: [(String, [String], String)] = [
        ("", [workload("m", "metrics-server"), api], "add --kubelet-insecure-tls"),
        ("", [workload("metrics-server", "metrics-server", args: "'--kubelet-insecure-tls'"), api], ""),
        ("", [workload("coredns", "coredns")], "another selector"),
        ("", [workload("coredns", "coredns", label: "kube-dns")], ""),
        ("", [workload("dns", "coredns")], "which pods keep using"),
        ("", [service], "cannot get the address"),
        (withoutDNS, [workload("dns", "coredns")], "no layer has a Service at 100.64.64.10"),
        (withoutDNS, [workload("dns", "coredns"), service], ""),
        ("", [workload("proxy", "kube-proxy")], "add addon/kube-proxy"),
    ]

    @Test("A replacement is accepted, and the plan says what it lacks", arguments: rows)
    func explains(config: String, objects: [String], warning: String) throws {
        var stack = StackFixture.chart(values: "pack: {namespace: kube-system}") { _ in objects.joined(separator: ",") }
        stack.kubernetesPack = ""
        stack.kubernetesValues = "cluster: {config: {\(config)}}"
        let resolved = try #require(stack.resolved, "\(stack.problems)")
        let messages = resolved.warnings.filter { $0.reason == .settingsMismatch }.map(\.message)
        #expect(messages.map { $0.contains(warning) } == (warning.isEmpty ? [] : [true]), "\(messages)")
        #expect(stack.revision?.layers.last?.name == (objects.contains(Self.api) ? "web" : "metrics-server"))
    }
}
