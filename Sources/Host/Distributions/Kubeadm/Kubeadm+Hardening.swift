import CorbelAPI

extension Kubeadm {
    /// kubeadm mounts the directory of the certificates into the API server's pod.
    static let hardening = Hardening(directory: certificateDirectory)
}

extension KubeadmValues {
    /// The values with each setting of ``Hardening`` that they lack.
    var hardened: KubeadmValues {
        var values = self
        values.addArguments(of: .apiServer, at: ["apiServer", "extraArgs"])
        values.addArguments(of: .controllerManager, at: ["controllerManager", "extraArgs"])
        values.addArguments(of: .scheduler, at: ["scheduler", "extraArgs"])
        values.addArguments(of: .etcd, at: ["etcd", "local", "extraArgs"])
        let directory = JSONValue.string(Hardening.auditDirectory)
        let volume: JSONValue = [
            "name": "corbel-audit", "hostPath": directory, "mountPath": directory, "pathType": "DirectoryOrCreate",
        ]
        values.add([volume], at: ["apiServer", "extraVolumes"], keyedBy: "mountPath")
        values.kubeletConfiguration = Hardening.kubeletConfiguration.overlaid(with: kubeletConfiguration)
        return values
    }

    private mutating func addArguments(of component: Hardening.Component, at path: [String]) {
        var arguments = Kubeadm.hardening.arguments(of: component)
        if component == .apiServer {
            arguments += Kubeadm.hardening.arguments(enforcing: podSecurity).map { (name: $0.key, value: $0.value) }
        }
        // etcd does not start with cipher suites if it only speaks TLS 1.3.
        let onlyTLS13: JSONValue = ["name": "tls-min-version", "value": "TLS1.3"]
        if clusterConfiguration[path: path]?.arrayValue?.contains(onlyTLS13) == true {
            arguments.removeAll { $0.name == "cipher-suites" }
        }
        let entries: [JSONValue] = arguments.map { ["name": .string($0.name), "value": .string($0.value)] }
        add(entries, at: path, keyedBy: "name")
    }

    private mutating func add(_ defaults: [JSONValue], at path: [String], keyedBy key: String) {
        let given = clusterConfiguration[path: path]?.arrayValue ?? []
        let missing = defaults.filter { entry in !given.contains { $0[key] == entry[key] } }
        clusterConfiguration[path: path] = .array(missing + given)
    }
}
