public import CorbelAPI

/// The reserved labels of Kubernetes that a kubelet may give its node. With any other, the kubelet does not start,
/// and the host would never become a member.
///
/// Source: `--node-labels` of the kubelet's reference, and the admission plugin NodeRestriction.
public enum NodeLabels {
    private static let allowed = ofEveryNode.union([
        "node.kubernetes.io/instance-type", "topology.kubernetes.io/region", "topology.kubernetes.io/zone",
        "beta.kubernetes.io/instance-type", "failure-domain.beta.kubernetes.io/region",
        "failure-domain.beta.kubernetes.io/zone",
    ])

    /// The labels that every kubelet gives its node. Pods and volumes could not be placed without them.
    public static let ofEveryNode: Set<String> = [
        "kubernetes.io/hostname", "kubernetes.io/os", "kubernetes.io/arch", "beta.kubernetes.io/os",
        "beta.kubernetes.io/arch",
    ]

    /// Returns an error of `field` for each label that a kubelet may not set.
    public static func problems(of labels: [String: String], at field: String) -> [FieldError] {
        labels.keys.sorted().filter { !isAllowed($0) }.map { key in
            .invalid(
                field, .string(key),
                "a kubelet cannot set this label on its node: under kubernetes.io and k8s.io, it can only set labels "
                    + "under node.kubernetes.io and kubelet.kubernetes.io, the topology labels and a few others")
        }
    }

    static func isAllowed(_ key: String) -> Bool {
        guard !allowed.contains(key), let slash = key.firstIndex(of: "/") else { return true }
        let prefix = key[..<slash]
        func isBelow(_ domain: String) -> Bool { prefix == domain || prefix.hasSuffix("." + domain) }
        return !isBelow("kubernetes.io") && !isBelow("k8s.io") || isBelow("node.kubernetes.io")
            || isBelow("kubelet.kubernetes.io")
    }
}
