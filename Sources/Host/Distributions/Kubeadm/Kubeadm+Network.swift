public import CorbelAPI

extension Kubeadm {
    /// Source: `ValidateNetworking` of kubeadm.
    public func problems(podRanges: [IPAddressRange], serviceRanges: [IPAddressRange]) -> [FieldError] {
        let fields = NetworkSpec.fields
        var problems = [
            Self.problem(of: podRanges, in: fields.podCIDR, ipv4: 0...28, ipv6: 0...124),
            Self.problem(of: serviceRanges, in: fields.serviceCIDR, ipv4: 12...28, ipv6: 108...124),
        ].compactMap(\.self)
        if problems.isEmpty, let pod = podRanges.first, let service = serviceRanges.first, pod.isIPv6 != service.isIPv6
        {
            let detail = "must start with the same address family as serviceCIDR, \(service)"
            problems.append(Self.invalid(fields.podCIDR, podRanges, detail))
        }
        return problems
    }

    private static func problem(
        of ranges: [IPAddressRange], in field: Field<String>, ipv4: ClosedRange<Int>, ipv6: ClosedRange<Int>
    ) -> FieldError? {
        guard let range = ranges.first(where: { !($0.isIPv6 ? ipv6 : ipv4).contains($0.prefix) }) else { return nil }
        let allowed = range.isIPv6 ? ipv6 : ipv4
        return invalid(field, ranges, "must have a prefix length from /\(allowed.lowerBound) to /\(allowed.upperBound)")
    }

    private static func invalid(_ field: Field<String>, _ ranges: [IPAddressRange], _ detail: String) -> FieldError {
        .invalid("spec.network.\(field.key)", .string(ranges.map(\.description).joined(separator: ",")), detail)
    }
}
