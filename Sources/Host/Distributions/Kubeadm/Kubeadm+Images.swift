public import CorbelAPI

extension Kubeadm {
    private static let defaultRegistry = "registry.k8s.io"

    /// Applies `imageRepository` and `imageTag` of the ClusterConfiguration, as `kubeadm config images list` does.
    public func containerImages(defaults: [String], values: JSONValue) -> [String] {
        let configuration = values["cluster", "config", "clusterConfiguration"] ?? [:]
        let text = { (value: JSONValue?) in value?.stringValue.flatMap { $0.isEmpty ? nil : $0 } }
        let common = text(configuration["imageRepository"]) ?? Self.defaultRegistry
        return defaults.flatMap { image -> [String] in
            let parts = image.trimmingPrefix("\(Self.defaultRegistry)/").split(separator: ":").map(String.init)
            guard parts.count == 2 else { return [image] }
            func renamed(_ name: String, in repository: String, by own: JSONValue? = nil) -> String {
                "\(text(own?["imageRepository"]) ?? repository)/\(name):\(text(own?["imageTag"]) ?? parts[1])"
            }
            switch parts[0] {
            case "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy":
                return [renamed(parts[0], in: common)]
            case "etcd": return [renamed("etcd", in: common, by: configuration["etcd", "local"])]
            case "coredns/coredns":
                let repository = common == Self.defaultRegistry ? "\(common)/coredns" : common
                return [renamed("coredns", in: repository, by: configuration["dns"])]
            case "pause" where common != Self.defaultRegistry:
                // kubeadm pulls the renamed image, but containerd starts pods with the original.
                return [image, renamed("pause", in: common)]
            default: return [image]
            }
        }
    }
}
