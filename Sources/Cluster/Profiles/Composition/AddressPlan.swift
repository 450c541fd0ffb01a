import CorbelAPI
import Distributions
import Revisions

/// Checks that a cluster's address ranges fit its hosts and its pod network. The ranges cannot be changed later.
struct AddressPlan {
    private let cluster: EdgeCluster
    private let network: NetworkSpec
    private let isNew: Bool
    private(set) var problems: [ProfileProblem] = []
    private(set) var warnings: [Finding] = []

    init(of input: ResolutionInput, _ layers: [RevisionLayer], _ distribution: any KubernetesDistribution) {
        cluster = input.cluster
        network = input.cluster.network ?? NetworkSpec()
        isNew = input.running == nil
        let values = layers.first { $0.type == .k8s }?.values ?? [:]
        let pods = network.podCIDR.split(separator: ",").compactMap { IPAddressRange($0) }
        for range in pods { checkSize(of: range, distribution.podPrefixes(isIPv6: range.isIPv6, values: values)) }
        checkFamily()
        checkDualStack()
        for layer in layers where layer.type == .cni { checkRanges(of: layer, within: pods) }
    }

    private mutating func checkSize(of range: IPAddressRange, _ allowed: ClosedRange<Int>) {
        guard allowed.contains(range.prefix) else {
            let message =
                "must have a prefix length from /\(allowed.lowerBound) to /\(allowed.upperBound), of which each host "
                + "gets a /\(allowed.upperBound)"
            return reject("podCIDR", network.podCIDR, message)
        }
        let hosts = cluster.pools.reduce(0) { $0 + ($1.isElastic ? $1.maximum ?? $1.replicas : $1.replicas) }
        let room = 1 << min(allowed.upperBound - range.prefix, 30)
        guard room < hosts, allowed.upperBound < 128 else { return }
        let fact = "has room for \(room) of the \(hosts) hosts, since each gets a /\(allowed.upperBound) of \(range)"
        if isNew { return reject("podCIDR", network.podCIDR, "\(fact): choose a larger range") }
        warn("spec.network.podCIDR \(fact): the pod network may not start on the remaining hosts")
    }

    /// The API server exits unless its own address is of the family of the first range of the Services.
    private mutating func checkFamily() {
        guard network.serviceCIDR.split(separator: ",").first?.contains(":") == true else { return }
        let remedy = "put an IPv4 range first, here and in podCIDR"
        if isNew, let host = network.controlPlaneEndpoint?.host, IPAddress(host) != nil, !host.contains(":") {
            return reject("serviceCIDR", network.serviceCIDR, "starts with IPv6, but the endpoint is IPv4: \(remedy)")
        }
        warn(
            "spec.network.serviceCIDR starts with IPv6, so the API server fails on a host with an IPv4 address: "
                + remedy
        )
    }

    private mutating func checkDualStack() {
        let (pods, services) = (network.podCIDR.contains(","), network.serviceCIDR.contains(","))
        if pods != services {
            let (dual, single) = pods ? ("podCIDR", "serviceCIDR") : ("serviceCIDR", "podCIDR")
            warn("spec.network.\(dual) is dual-stack, but Services work only in the family of \(single): give both two")
        }
        if pods, network.overlay != nil {
            warn("spec.network.podCIDR is dual-stack, but the overlay gives hosts only IPv4 addresses")
        }
        if network.controlPlaneEndpoint?.host?.contains(":") == true, !network.serviceCIDR.contains(":") {
            warn("spec.network.controlPlaneEndpoint is IPv6, but the cluster is IPv4: every host needs both families")
        }
    }

    private mutating func checkRanges(of layer: RevisionLayer, within pods: [IPAddressRange]) {
        for object in layer.manifests where ["ConfigMap", "DaemonSet", "Installation"].contains(object.kind) {
            for text in Self.ranges(in: object) {
                guard let range = IPAddressRange(text), !pods.contains(where: range.overlaps) else { continue }
                warn(
                    "layer \(layer.name): \(object.key) gives pods the range \(range), but spec.network.podCIDR is "
                        + "\(network.podCIDR): set both to the same range")
            }
        }
    }

    /// Returns the IPv4 ranges for pods in the settings of Flannel, Calico and Cilium.
    private static func ranges(in object: Unstructured) -> [String] {
        let flannel = object.json["data", "net-conf.json"]?.stringValue.flatMap { try? JSONValue(parsing: $0) }
        let variables = (object.spec["template", "spec", "containers"]?.arrayValue ?? []).flatMap {
            $0["env"]?.arrayValue ?? []
        }
        var found: [JSONValue?] = [flannel?["Network"], object.json["data", "cluster-pool-ipv4-cidr"]]
        found += variables.filter { $0["name"] == "CALICO_IPV4POOL_CIDR" }.map { $0["value"] }
        found += (object.spec["calicoNetwork", "ipPools"]?.arrayValue ?? []).map { $0["cidr"] }
        return found.compactMap { $0?.stringValue }
    }

    private mutating func reject(_ field: String, _ value: String, _ message: String) {
        problems.append(
            ProfileProblem(.invalidConfiguration, value: .string(value), field: "spec.network.\(field)", message))
    }

    private mutating func warn(_ message: String) {
        warnings.append(Finding(.warns, .settingsMismatch, message: message))
    }
}
