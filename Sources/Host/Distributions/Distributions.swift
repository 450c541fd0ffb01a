/// The supported distributions.
public enum Distributions {
    public static let all: [any KubernetesDistribution] = [Kubeadm(), Rancher.k3s, Rancher.rke2, Canonical()]

    /// The distribution that is assumed on a host on which none is installed.
    public static let `default`: any KubernetesDistribution = Kubeadm()

    public static func named(_ name: String) -> (any KubernetesDistribution)? { all.first { $0.name == name } }

    /// Returns the distribution that a pack of the Kubernetes layer selects.
    public static func ofPack(_ name: String) -> (any KubernetesDistribution)? { all.first { $0.packName == name } }
}
