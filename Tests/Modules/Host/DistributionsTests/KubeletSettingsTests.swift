import CorbelAPI
import Distributions
import Testing

@Suite("kubelet's arguments, in each distribution")
struct KubeletSettingsTests {
    /// Returns each distribution with the values that give kubelet an argument.
    private func places(_ name: String, _ value: String) throws -> [(any KubernetesDistribution, JSONValue)] {
        let list: JSONValue = [["name": .string(name), "value": .string(value)]]
        let configs: [(String, JSONValue)] = [
            ("kubeadm", ["initConfiguration": ["nodeRegistration": ["kubeletExtraArgs": list]]]),
            ("kubeadm", ["joinConfiguration": ["nodeRegistration": ["kubeletExtraArgs": list]]]),
            ("k3s", ["kubelet-arg": [.string("\(name)=\(value)")]]),
            ("rke2", ["kubelet-arg": .string("--\(name)=\(value)")]),
        ]
        return try configs.map { name, config in
            (try #require(Distributions.named(name)), ["cluster": ["config": config]])
        }
    }

    @Test(
        "What kubelet refuses is an error of that argument",
        arguments: [
            ("node-labels", "shop=7,node.kubernetes.io/a=", true), ("node-labels", "node-role.kubernetes.io/a=", false),
            ("node-labels", "shop", true), ("register-with-taints", "a=b:NoExecute", true),
            ("register-with-taints", "a:Never", false), ("max-pods", "-1", false),
            ("eviction-hard", "memory.available<5%", true), ("eviction-hard", "memory.free<5%", false),
        ])
    func refuses(name: String, value: String, isValid: Bool) throws {
        let file: JSONValue = ["content": .string("KUBELET_EXTRA_ARGS=\"--v=$LEVEL --\(name)=\(value)\"\n")]
        let steps: [JSONValue] = [
            ["files": [file]], ["environment": ["KUBELET_EXTRA_ARGS": .string("--fail-swap-on --\(name)=\(value)")]],
        ]
        let staged: [(any KubernetesDistribution, JSONValue)] = steps.map { (Kubeadm(), ["stages": ["boot": [$0]]]) }
        for (distribution, values) in try places(name, value) + staged {
            let errors = distribution.review(values, ofKubernetes: "1.33.6", against: ProgramSchema()).errors
            #expect(errors.map { $0.field.hasSuffix(name) } == (isValid ? [] : [true]), "\(values)")
        }
    }

    @Test(
        "What would have no effect on a running node, or would harm it, can be neither added nor removed",
        arguments: [
            ("node-labels", "shop=7", true), ("root-dir", "/data", true), ("cgroup-driver", "cgroupfs", true),
            ("cgroup-driver", "systemd", false), ("max-pods", "7", false),
            ("node-labels", "node-role.kubernetes.io/a=", false),
        ])
    func keeps(name: String, value: String, isFixed: Bool) throws {
        for (distribution, values) in try places(name, value) {
            #expect(distribution.problems(changing: [:], to: values).isEmpty != isFixed)
            #expect(distribution.problems(changing: values, to: [:]).isEmpty != isFixed)
            #expect(distribution.problems(changing: values, to: values).isEmpty)
        }
    }
}
