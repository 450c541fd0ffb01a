import CorbelAPI

/// A setting that cannot change in an existing cluster, because that would have no effect or would do harm.
struct FixedSetting {
    /// Its dotted path below `cluster.config`.
    var path: String
    /// Null if it is unset and has no default.
    var value: JSONValue
    var reason: String

    static let registration = "a node gets it only when it registers, so use the labels and taints of a pool"
    static let runningPods = "kubelet would lose track of its pods and their volumes"
    static let identity = "it is a part of each node's identity"
    private static let data = "the cluster would start without its objects"
    private static let ranges = "nodes and Services keep the addresses that they have"

    private static let flags: [(program: Hardening.Component, name: String, usual: String?, reason: String)] = [
        (.apiServer, "etcd-prefix", "/registry", data), (.apiServer, "etcd-servers-overrides", nil, data),
        (.apiServer, "service-cluster-ip-range", nil, ranges), (.controllerManager, "cluster-cidr", nil, ranges),
        (.controllerManager, "node-cidr-mask-size", "24", ranges),
        (.controllerManager, "node-cidr-mask-size-ipv4", "24", ranges),
        (.controllerManager, "node-cidr-mask-size-ipv6", "64", ranges),
        (.apiServer, "etcd-servers", "https://127.0.0.1:2379", data),
        (.apiServer, "secure-port", "6443", "all hosts expect the API server there"),
        (.etcd, "data-dir", nil, data), (.etcd, "wal-dir", nil, data), (.etcd, "name", nil, identity),
        (.etcd, "initial-cluster-token", nil, identity), (.etcd, "initial-advertise-peer-urls", nil, identity),
        (.kubelet, "root-dir", "/var/lib/kubelet", runningPods), (.kubelet, "cgroup-driver", "systemd", runningPods),
        (.kubelet, "cgroup-root", nil, runningPods), (.kubelet, "cgroups-per-qos", "true", runningPods),
        (.kubelet, "cert-dir", "/var/lib/kubelet/pki", identity), (.kubelet, "provider-id", nil, identity),
    ]

    /// The names of kubelet's flags that cannot change.
    static let kubeletFlags = flags.filter { $0.program == .kubelet }.map(\.name)

    /// Returns the fixed flags of a program, in an order that does not depend on its arguments.
    static func all(
        of program: Hardening.Component, in arguments: [(name: String, value: String)], at path: String
    ) -> [FixedSetting] {
        let settings = flags.filter { $0.program == program }.map { flag in
            let text = arguments.last { $0.name.replacing("_", with: "-") == flag.name }?.value ?? flag.usual
            return FixedSetting(
                path: "\(path).\(flag.name)", value: text.map(JSONValue.string) ?? .null, reason: flag.reason)
        }
        guard program == .kubelet else { return settings }
        // No node has what kubelet refuses, so users must be able to remove that.
        let kubelet = KubeletFlags(arguments)
        let labels = kubelet.items(of: "node-labels").filter { KubeletFlags.problems(ofLabel: $0, at: path).isEmpty }
        let taints = kubelet.items(of: "register-with-taints").filter(KubeletFlags.isTaint)
        return settings
            + [("node-labels", labels), ("register-with-taints", taints)].map { name, items in
                let text = items.sorted().joined(separator: ",")
                return FixedSetting(
                    path: "\(path).\(name)", value: text.isEmpty ? .null : .string(text), reason: registration)
            }
    }

    /// Compares two lists of the same settings.
    static func problems(changing old: [FixedSetting], to new: [FixedSetting]) -> [FieldError] {
        zip(old, new).filter { $0.value != $1.value }.map { running, wanted in
            let remedy = running.value.isNull ? "remove it" : "keep \(running.value.encodedText)"
            return FieldError(
                .forbidden, "values.cluster.config.\(wanted.path)", value: wanted.value.isNull ? nil : wanted.value,
                "cannot change in an existing cluster: \(wanted.reason); \(remedy)")
        }
    }
}
