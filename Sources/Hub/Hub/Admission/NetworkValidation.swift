import APIMachinery
import CorbelAPI

/// Validates `spec.network`. Without this, an invalid address would fail only on the first host, when it is already
/// immutable.
///
/// The rules apply to every distribution, because admission does not resolve profiles. A distribution's own limit,
/// `KubernetesDistribution.podPrefixes`, is checked with the profiles.
///
/// Source: `ValidateNetworking` and `ValidateCertSANs` of kubeadm.
struct NetworkValidation {
    private let network: NetworkSpec
    private(set) var problems: [FieldError] = []

    init(_ network: NetworkSpec) {
        self.network = network
        let podCIDR = NetworkSpec.fields.podCIDR
        let pods = ranges(podCIDR, ipv4: 0...28, ipv6: 0...124)
        let services = ranges(NetworkSpec.fields.serviceCIDR, ipv4: 12...28, ipv6: 108...124)
        if let pod = pods.first, let service = services.first, pod.isIPv6 != service.isIPv6 {
            reject(podCIDR, "must start with the same address family as serviceCIDR, \(service)")
        }
        for pod in pods {
            guard let service = services.first(where: pod.overlaps) else { continue }
            reject(podCIDR, "must not overlap with serviceCIDR, \(service)")
        }
        if let host = network.controlPlaneEndpoint?.host, !Self.isHost(host) {
            problems.append(
                .invalid(
                    "spec.network.controlPlaneEndpoint.host", .string(host),
                    "must be an IP address, or a name of lower-case letters, digits, '-' and '.'"))
        }
    }

    /// Parses a single CIDR or a dual-stack pair, and checks the prefix lengths; empty if the field is invalid.
    private mutating func ranges(
        _ field: Field<String>, ipv4: ClosedRange<Int>, ipv6: ClosedRange<Int>
    ) -> [IPAddressRange] {
        let parts = field.value(in: network.json).split(separator: ",", omittingEmptySubsequences: false)
        let ranges = parts.compactMap { IPAddressRange($0) }
        guard ranges.count == parts.count, ranges.count == Set(ranges.map(\.isIPv6)).count else {
            reject(
                field,
                "must be an address range in CIDR notation, such as 10.244.0.0/16 or fd00:1::/112, or an IPv4 and "
                    + "an IPv6 range separated by a comma")
            return []
        }
        for range in ranges {
            let allowed = range.isIPv6 ? ipv6 : ipv4
            if allowed.contains(range.prefix) { continue }
            reject(field, "must have a prefix length from /\(allowed.lowerBound) to /\(allowed.upperBound)")
            return []
        }
        return ranges
    }

    private mutating func reject(_ field: Field<String>, _ detail: String) {
        problems.append(.invalid("spec.network.\(field.key)", .string(field.value(in: network.json)), detail))
    }

    private static func isHost(_ text: String) -> Bool {
        IPAddress(text) != nil || NameSyntax.subdomainProblem(text) == nil
    }
}
