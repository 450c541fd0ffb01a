import APIMachinery
import CorbelAPI

/// Validates the addresses of a cluster by the rules of kubeadm. An address that kubeadm rejects would otherwise only
/// fail on the first host, when it can no longer be changed.
///
/// Source: `ValidateNetworking` and `ValidateCertSANs` of kubeadm. The length of the pod prefix is also limited by
/// the Kubernetes layer: this is checked with the profiles, where the layer is known.
struct ClusterNetwork {
    private(set) var problems: [FieldError] = []

    /// - Parameter network: `spec.network` with its defaults.
    init(_ network: JSONValue) {
        let pods = ranges("podCIDR", of: network, ipv4: 0...28, ipv6: 0...124)
        let services = ranges("serviceCIDR", of: network, ipv4: 12...28, ipv6: 108...124)
        if let pod = pods.first, let service = services.first, pod.isIPv6 != service.isIPv6 {
            refuse("podCIDR", of: network, "must start with the same address family as serviceCIDR, \(service)")
        }
        for pod in pods {
            guard let service = services.first(where: pod.overlaps) else { continue }
            refuse("podCIDR", of: network, "must not overlap with serviceCIDR, \(service)")
        }
        if let host = network["controlPlaneEndpoint", "host"]?.stringValue, !Self.isHost(host) {
            problems.append(
                .invalid(
                    "spec.network.controlPlaneEndpoint.host", .string(host),
                    "must be an IP address, or a name of lower-case letters, digits, '-' and '.'"))
        }
    }

    /// Returns the only range, or the two ranges, one of each family, that a comma separates; empty if the field is
    /// invalid.
    private mutating func ranges(
        _ field: String, of network: JSONValue, ipv4: ClosedRange<Int>, ipv6: ClosedRange<Int>
    ) -> [IPAddressRange] {
        guard let text = network[field]?.stringValue else { return [] }
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        let ranges = parts.compactMap { IPAddressRange($0) }
        guard ranges.count == parts.count, ranges.count == Set(ranges.map(\.isIPv6)).count else {
            refuse(
                field, of: network,
                "must be an address range in CIDR notation, such as 10.244.0.0/16 or fd00:1::/112, or an IPv4 and "
                    + "an IPv6 range separated by a comma")
            return []
        }
        for range in ranges {
            let allowed = range.isIPv6 ? ipv6 : ipv4
            if allowed.contains(range.prefix) { continue }
            refuse(
                field, of: network, "must have a prefix length from /\(allowed.lowerBound) to /\(allowed.upperBound)")
            return []
        }
        return ranges
    }

    private mutating func refuse(_ field: String, of network: JSONValue, _ detail: String) {
        problems.append(.invalid("spec.network.\(field)", network[field] ?? .null, detail))
    }

    private static func isHost(_ text: String) -> Bool {
        IPAddress(text) != nil || NameSyntax.subdomainProblem(text) == nil
    }
}
