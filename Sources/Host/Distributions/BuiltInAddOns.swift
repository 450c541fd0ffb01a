public import CorbelAPI

/// The add-ons that a distribution installs by itself, and what a layer has to match to take their place.
public struct BuiltInAddOns: Sendable {
    /// What an add-on is for. The raw value is its name in messages.
    public enum Role: String, Sendable, CaseIterable {
        case dns = "cluster DNS"
        case metrics = "Metrics API"
        case serviceProxy = "kube-proxy"
        case podNetwork = "pod network"
    }

    /// The add-ons that are installed, each with the change to `cluster.config` that turns it off; empty if none does.
    public var installed: [Role: String] = [:]
    /// Their workloads in `kube-system` by name, each with the value of `k8s-app` that it selects.
    public var workloads: [String: String] = [:]
    /// The address at which pods look for DNS; `nil` for the tenth of the Services' range.
    public var dnsAddress: String?
    /// Whether the cluster's CA signs the kubelets' serving certificates.
    public var hasSignedKubelets = true
}

extension Kubeadm {
    public func addOns(values: JSONValue) -> BuiltInAddOns {
        let config = values["cluster", "config"] ?? [:]
        let skipped = Set(config["initConfiguration", "skipPhases"]?.stringList ?? [])
        var addOns = BuiltInAddOns(workloads: ["coredns": "kube-dns", "kube-proxy": "kube-proxy"])
        if config["clusterConfiguration", "dns", "disabled"] != true,
            skipped.isDisjoint(with: ["addon", "addon/coredns"])
        {
            addOns.installed[.dns] = "add addon/coredns to initConfiguration.skipPhases"
        }
        if installsKubeProxy(values: values) {
            addOns.installed[.serviceProxy] = "add addon/kube-proxy to initConfiguration.skipPhases"
        }
        addOns.dnsAddress = config["kubeletConfiguration", "clusterDNS"]?.stringList?.first
        addOns.hasSignedKubelets = config["kubeletConfiguration", "serverTLSBootstrap"] == true
        return addOns
    }
}

extension Rancher {
    func addOns(values: JSONValue) -> BuiltInAddOns {
        let config = defaults.overlaid(with: values["cluster", "config"] ?? [:])
        func items(_ key: String) -> [String] {
            Self.list(config[key]).flatMap { $0.split(separator: ",") }.map { String($0) }
        }
        var addOns = BuiltInAddOns(workloads: hasStaticPods ? [:] : ["coredns": "kube-dns"])
        for (role, component) in [(BuiltInAddOns.Role.dns, "coredns"), (.metrics, "metrics-server")] {
            let item = hasStaticPods ? "\(name)-\(component)" : component
            if !items("disable").contains(item) { addOns.installed[role] = "add \(item) to disable" }
        }
        if installsKubeProxy(values: values) { addOns.installed[.serviceProxy] = "set disable-kube-proxy to true" }
        if !Set(items("cni")).isSubset(of: ["none", "multus"]) { addOns.installed[.podNetwork] = "remove cni" }
        addOns.dnsAddress = items("cluster-dns").first
        return addOns
    }
}

extension Canonical {
    func addOns(values: JSONValue) -> BuiltInAddOns {
        let features = values["cluster", "config", "cluster-config"] ?? [:]
        var addOns = BuiltInAddOns(installed: [.serviceProxy: ""])
        let names: [BuiltInAddOns.Role: String] = [.dns: "dns", .metrics: "metrics-server", .podNetwork: "network"]
        for (role, feature) in names where features[feature, "enabled"]?.boolValue ?? (role == .dns) {
            addOns.installed[role] = "set cluster-config.\(feature).enabled to false"
        }
        addOns.dnsAddress = features["dns", "service-ip"]?.stringValue
        return addOns
    }
}
