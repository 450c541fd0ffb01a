import CorbelAPI
import Distributions
import Revisions

/// Explains why a layer that takes the place of a built-in add-on will not work.
///
/// These are warnings, because add-ons are recognized by their usual names, and a site may have been changed by hand.
struct AddOnReplacements {
    private let builtIn: BuiltInAddOns
    /// The address at which pods look for DNS.
    private let dnsAddress: String
    private(set) var warnings: [Finding] = []

    init(of input: ResolutionInput, _ layers: [RevisionLayer], _ distribution: any KubernetesDistribution) {
        let kubernetes = layers.first { $0.type == .k8s }
        builtIn = distribution.addOns(values: kubernetes?.values ?? [:])
        let services = input.cluster.network?.serviceCIDR ?? Defaults.serviceCIDR
        dnsAddress = builtIn.dnsAddress ?? Self.tenthAddress(of: services)
        guard let kubernetes else { return }
        for layer in layers {
            checkDuplicates(in: layer)
            checkPodNetwork(of: layer, among: layers)
            checkMetricsServer(of: layer, among: layers)
            if let object = layer.manifests.first(where: \.announcesEndpoint) {
                warn(
                    layer, "\(object.key) announces the control plane's address, as Corbel does: set cp_enable to false"
                )
            }
        }
        guard builtIn.installed[.dns] == nil else { return }
        // An address of the user's choice may be that of a cache on each node, or of a server outside the cluster.
        let isService = IPAddress(dnsAddress).flatMap { IPAddressRange(services.prefix { $0 != "," })?.contains($0) }
        if isService == true, !layers.flatMap(\.manifests).contains(where: hasDNSAddress) {
            let message =
                "the built-in CoreDNS is turned off, and no layer has a Service at \(dnsAddress), where pods look for "
                + "DNS: set that clusterIP, which is service.clusterIP in CoreDNS' chart"
            warn(kubernetes, message)
        }
        if let running = input.running, distribution.addOns(values: running.kubernetesValues).installed[.dns] != nil {
            let message =
                "turning CoreDNS off may not remove it from an existing cluster. If its Deployment and Service in "
                + "kube-system block their replacements, delete them; names do not resolve until those are ready"
            warn(kubernetes, message)
        }
    }

    private mutating func checkDuplicates(in layer: RevisionLayer) {
        for role in BuiltInAddOns.Role.allCases {
            guard let change = builtIn.installed[role],
                let conflict = layer.manifests.compactMap({ conflict(of: $0, with: role) }).first
            else { continue }
            let remedy =
                change.isEmpty
                ? "This distribution cannot turn its own off"
                : "To replace the built-in one, \(change) in cluster.config of the Kubernetes layer"
            warn(layer, "\(conflict). \(remedy)")
        }
    }

    private func conflict(of object: Unstructured, with role: BuiltInAddOns.Role) -> String? {
        let isInSystem = object.namespace == "kube-system"
        let other = "the built-in \(role.rawValue)"
        if role == .dns, builtIn.dnsAddress == nil, hasDNSAddress(object), !(isInSystem && object.name == "kube-dns") {
            return "\(object.key) cannot get the address \(dnsAddress), which \(other) has"
        }
        guard object.provides(role) else { return nil }
        if isInSystem, let label = builtIn.workloads[object.name] {
            // With the same selector, the layer amends the workload.
            if object.spec["selector", "matchLabels"] == ["k8s-app": .string(label)] { return nil }
            return "\(object.key) has the name of \(other), but another selector, which cannot change"
        }
        guard role == .dns else { return "\(object.key) competes with \(other)" }
        return builtIn.dnsAddress == nil ? "\(object.key) runs beside \(other), which pods keep using" : nil
    }

    private mutating func checkPodNetwork(of layer: RevisionLayer, among layers: [RevisionLayer]) {
        guard layer.type != .cni, let agent = layer.manifests.first(where: { $0.provides(.podNetwork) }),
            let network = layers.first(where: { $0.type == .cni }),
            network.manifests.contains(where: { $0.groupKind == DaemonSet.groupKind || $0.provides(.podNetwork) }),
            layer.manifests.allSatisfy({ ($0.json["data", "cni-chaining-mode"]?.stringValue ?? "none") == "none" })
        else { return }
        let message =
            "\(agent.key) is a second pod network beside that of layer \(network.name), so pods may not reach each "
            + "other: use its pack as the network layer of a new cluster"
        warn(layer, message)
    }

    private mutating func checkMetricsServer(of layer: RevisionLayer, among layers: [RevisionLayer]) {
        for object in layer.manifests {
            guard let container = object.container(running: MetricsServer.name) else { continue }
            if !layers.contains(where: { $0.manifests.contains(where: MetricsServer.isAPI) }) {
                let message =
                    "no layer has the APIService \(MetricsServer.apiName) for \(object.key), so `kubectl top` and "
                    + "autoscalers will fail: set `apiService: {create: true}` in its chart's values"
                warn(layer, message)
            }
            let arguments = ["command", "args"].flatMap { container[$0]?.stringList ?? [] }
            let trustsKubelets = arguments.contains {
                $0.contains("--kubelet-certificate-authority")
                    || $0.contains("--kubelet-insecure-tls") && !$0.hasSuffix("=false")
            }
            if builtIn.hasSignedKubelets || trustsKubelets { continue }
            let message =
                "\(object.key) will not become ready, because kubelets sign their own serving certificates: add "
                + "--kubelet-insecure-tls to its args"
            warn(layer, message)
        }
    }

    private func hasDNSAddress(_ object: Unstructured) -> Bool {
        let address = object.spec["clusterIP"]?.stringValue ?? object.spec["clusterIPs"]?.stringList?.first
        return object.kind == "Service" && address == dnsAddress
    }

    private static func tenthAddress(of ranges: String) -> String {
        guard var bytes = IPAddress(String(ranges.prefix { $0 != "/" }))?.bytes else { return "" }
        bytes[bytes.count - 1] |= 10
        return IPAddress(bytes: bytes)?.description ?? ""
    }

    private mutating func warn(_ layer: RevisionLayer, _ message: String) {
        warnings.append(Finding(.warns, .settingsMismatch, message: "layer \(layer.name): \(message)"))
    }
}

extension Unstructured {
    private static let networkAgents: Set = [
        "antrea-agent", "calico-node", "canal", "cilium", "kube-flannel-ds", "kube-ovn-cni", "weave-net",
    ]

    fileprivate func provides(_ role: BuiltInAddOns.Role) -> Bool {
        switch role {
        case .metrics: return MetricsServer.isAPI(self)
        case .serviceProxy: return container(running: "kube-proxy") != nil
        case .dns:
            // Without this label or name, a CoreDNS serves other zones than the cluster's.
            let isForCluster = podTemplate?["metadata", "labels", "k8s-app"] != nil || name == "coredns"
            return isForCluster && container(running: "coredns") != nil
        case .podNetwork:
            return groupKind == GroupKind("operator.tigera.io", "Installation")
                || groupKind == DaemonSet.groupKind && Self.networkAgents.contains(name)
        }
    }

    fileprivate var announcesEndpoint: Bool {
        let variables = container(running: "kube-vip")?["env"]?.arrayValue ?? []
        return variables.contains { $0["name"] == "cp_enable" && $0["value"] == "true" }
    }

    /// Returns the container of a workload whose image has this name. A mere amendment has no selector.
    fileprivate func container(running program: String) -> JSONValue? {
        guard groupKind.group == APIGroup.apps, spec["selector"] != nil else { return nil }
        return podTemplate?["spec", "containers"]?.arrayValue?.first { container in
            let image = container["image"]?.stringValue?.split(separator: "/").last ?? ""
            return image.prefix { $0 != ":" && $0 != "@" }.hasSuffix(program)
        }
    }
}
