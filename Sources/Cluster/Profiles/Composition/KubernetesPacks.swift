import CorbelAPI
import Distributions

/// Maps the packs of the Kubernetes layer to distributions.
enum KubernetesPacks {
    private static let distributions: [(pack: String, distribution: Distribution)] = [
        ("edge-k8s", .kubeadm), ("edge-k3s", .k3s), ("edge-rke2", .rke2), ("edge-canonical", .canonical),
    ]

    static func distribution(ofPack name: String) -> Distribution? {
        distributions.first { $0.pack == name }?.distribution
    }

    /// Returns the distribution that installs a Kubernetes pack on hosts, or `nil` if there is none.
    static func installer(ofPack name: String) -> (any KubernetesDistribution)? {
        distribution(ofPack: name).flatMap { Distributions.named($0.rawValue) }
    }

    /// The Kubernetes packs that hosts can install.
    static var installablePacks: [String] { distributions.map(\.pack).filter { installer(ofPack: $0) != nil } }
}
