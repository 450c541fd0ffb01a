import APIMachinery
import CorbelAPI
import Distributions

/// Validates `spec.network`. Without this, an invalid address would fail only on the first host, when it is already
/// immutable.
///
/// Admission does not resolve profiles, so it refuses the ranges that no distribution accepts. The limit that depends
/// on a cluster's values, `KubernetesDistribution.podPrefixes`, is checked with the profiles.
struct NetworkValidation {
    /// The addresses that are not routed between hosts.
    private static let reserved: [(range: String, use: String)] = [
        ("0.0.0.0/8", "unspecified"), ("127.0.0.0/8", "loopback"), ("169.254.0.0/16", "link-local"),
        ("224.0.0.0/4", "multicast"), ("::1/128", "loopback"), ("fe80::/10", "link-local"), ("ff00::/8", "multicast"),
    ]

    private let network: NetworkSpec
    private(set) var problems: [FieldError] = []

    init(_ network: NetworkSpec) {
        self.network = network
        let podCIDR = NetworkSpec.fields.podCIDR
        let (pods, services) = (ranges(podCIDR), ranges(NetworkSpec.fields.serviceCIDR))
        let refusals = Distributions.all.map { $0.problems(podRanges: pods, serviceRanges: services) }
        if !refusals.contains(where: \.isEmpty) { problems += refusals.first ?? [] }
        for pod in pods where problems.isEmpty {
            guard let service = services.first(where: pod.overlaps) else { continue }
            reject(podCIDR, "must not overlap with serviceCIDR, \(service)")
        }
        if let overlay = network.overlay, let detail = Self.problem(of: overlay, beside: pods + services) {
            problems.append(.invalid("spec.network.overlay.cidr", .string(overlay.cidr), detail))
        }
        if let host = network.controlPlaneEndpoint?.host, let detail = problem(ofEndpoint: host) {
            problems.append(.invalid("spec.network.controlPlaneEndpoint.host", .string(host), detail))
        }
    }

    private static func problem(of overlay: NetworkOverlay, beside others: [IPAddressRange]) -> String? {
        guard let range = overlay.range else { return "must be an IPv4 range from /16 to /29, such as 100.64.192.0/24" }
        if let detail = problem(ofRange: range) { return detail }
        return others.first(where: range.overlaps).map { "must not overlap with the pods or the services, \($0)" }
    }

    private static func problem(ofRange range: IPAddressRange) -> String? {
        guard let entry = reserved.first(where: { IPAddressRange($0.range)?.overlaps(range) == true }) else {
            return nil
        }
        let example = range.isIPv6 ? "fd00::/8" : "10.0.0.0/8 or 100.64.0.0/10"
        return "must not overlap with the \(entry.use) addresses, \(entry.range); use, for example, part of \(example)"
    }

    private func problem(ofEndpoint host: String) -> String? {
        guard IPAddress(host) != nil || NameSyntax.subdomainProblem(host) == nil else {
            return "must be an IP address, or a name of lower-case letters, digits, '-' and '.'"
        }
        // No top-level domain is a number.
        if IPAddress(host) == nil, host.split(separator: ".").last?.allSatisfy(\.isNumber) == true {
            return "is not a valid IPv4 address, which has four numbers from 0 to 255"
        }
        if let address = IPAddress(host),
            let entry = Self.reserved.first(where: { IPAddressRange($0.range)?.contains(address) == true })
        {
            return "must not be among the \(entry.use) addresses, \(entry.range); use a free address of the site"
        }
        if let overlay = network.overlay, let first = overlay.firstAddress(where: { _ in true }),
            IPAddress(host) != nil, !overlay.isUsable(host)
        {
            return "must be an address of the overlay \(overlay.cidr), such as \(first)"
        }
        guard let range = network.range(containing: host) else { return nil }
        return "must not be within \(range); choose a range outside the site's network"
    }

    /// Parses a single CIDR or a dual-stack pair; empty if the field is invalid.
    private mutating func ranges(_ field: Field<String>) -> [IPAddressRange] {
        let parts = field.value(in: network.json).split(separator: ",", omittingEmptySubsequences: false)
        let ranges = parts.compactMap { IPAddressRange($0) }
        guard ranges.count == parts.count, ranges.count == Set(ranges.map(\.isIPv6)).count else {
            reject(
                field,
                "must be an address range in CIDR notation, such as 10.244.0.0/16 or fd00:1::/112, or an IPv4 and "
                    + "an IPv6 range separated by a comma")
            return []
        }
        guard let detail = ranges.compactMap({ Self.problem(ofRange: $0) }).first else { return ranges }
        reject(field, detail)
        return []
    }

    private mutating func reject(_ field: Field<String>, _ detail: String) {
        problems.append(.invalid("spec.network.\(field.key)", .string(field.value(in: network.json)), detail))
    }
}
