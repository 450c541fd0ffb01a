import CorbelAPI
import Distributions
import HostStateMachine
import TestSupport
import Testing

@testable import HostAgent

@Suite("Hardening")
struct HardeningTests {
    private let node = NodeSpecification(
        clusterName: "shop", nodeName: "a", address: TestHost.address, role: .controlPlane,
        kubernetesVersion: "1.33.6", endpointHost: "192.0.2.10", podCIDR: "10.1.0.0/16", serviceCIDR: "10.2.0.0/16")

    @Test("Only a new cluster gets a key for its Secrets, once, and shares it with its control plane")
    func createsKeyOnce() async throws {
        func keys(_ steps: [HostStep]) -> [HostStep] {
            steps.filter { if case .writeKey = $0.operation { true } else { false } }
        }
        let others = try Kubeadm().join(node) + Kubeadm().restore(node) + Kubeadm().configure(node)
        #expect(keys(others).isEmpty)
        #expect(Kubeadm().joinMaterial.controlPlaneFiles.contains { $0.path == Hardening.encryptionFile })
        let path = "/etc/kubernetes/pki/\(Hardening.encryptionFile)"
        let (new, interrupted) = (try TestHost(), try TestHost(files: [path: "first"]))
        for host in [new, interrupted] { try await host.steps.run(keys(Kubeadm().initialize(node))) }
        let key = Base64.encode([UInt8](repeating: 0, count: 32))
        #expect(new.files.texts[path]?.contains(key) == true)
        #expect(interrupted.files.texts[path] == "first")
    }

    @Test("A layer's value replaces the default of the same name, and no other")
    func layerTakesPrecedence() throws {
        var node = node
        let arguments: JSONValue = [["name": "audit-log-path", "value": "-"]]
        node.values[path: ["cluster", "config", "clusterConfiguration", "apiServer", "extraArgs"]] = arguments
        node.values[path: ["cluster", "config", "kubeletConfiguration", "seccompDefault"]] = false
        let text = try Kubeadm().configuration(node).text
        #expect(!text.contains("audit.log") && text.contains("audit-policy-file"))
        #expect(text.contains(#""seccompDefault": false"#) && text.contains("podPidsLimit"))
    }
}
