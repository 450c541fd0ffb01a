public import CorbelAPI

extension KubernetesDistribution {
    /// With another domain, the API server would reject the tokens of all running pods, since it is a part of their
    /// issuer, and the cluster's DNS would still serve the former one.
    ///
    /// - Parameter keys: The path of the domain below `cluster.config`.
    func domainProblems(at keys: [String], changing old: JSONValue, to new: JSONValue) -> [FieldError] {
        let path = ["cluster", "config"] + keys
        let defaultValue: JSONValue = "cluster.local"
        let (running, wanted) = (old[path: path] ?? defaultValue, new[path: path] ?? defaultValue)
        if wanted == running { return [] }
        let message = "the domain of an existing cluster cannot change: it is \(running.encodedText)"
        return [.invalid("values.\(path.joined(separator: "."))", wanted, message)]
    }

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
