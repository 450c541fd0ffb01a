extension EdgeCluster {
    public var controlPlanePool: HostPool? { self.pools.first { $0.role == .controlPlane }?.namingHosts(of: self) }

    /// The number of hosts that the pools request.
    public var desiredHosts: Int { scaled(self.pools).reduce(0) { $0 + $1.replicas } }

    /// Returns `pools` with the counts of `status.scaledPools` applied to those that do not set `replicas`, and with
    /// the names of provisioned hosts.
    public func scaled(_ pools: [HostPool]) -> [HostPool] {
        let counts = self.scaledPools
        return pools.map { unnamed in
            let pool = unnamed.namingHosts(of: self)
            guard !pool.setsReplicas, let count = counts[pool.name] else { return pool }
            var scaled = pool
            scaled.replicas = min(count, pool.hosts.count)
            return scaled
        }
    }

    /// Whether a host is a member of the control plane, or is named in its pool as a host or a spare. Such a host may
    /// act on behalf of the site, unless it is fenced.
    public func isOfControlPlane(_ host: String) -> Bool {
        if isFenced(host) { return false }
        if let pool = controlPlanePool, pool.hosts.contains(host) || pool.spares.contains(host) { return true }
        return self.controlPlaneMembers.contains(host)
    }

    /// The annotation with which users tell a restored hub that hosts and Secrets belong to the cluster although the
    /// backup does not contain them: a comma-separated list of `edgehost/NAME`, `secret/NAME` and, for a host that may
    /// report the site's state, `control-plane/NAME`.
    public static let confirmationAnnotation = "corbel.dev/restored-with"

    private static let reporter = "control-plane/"

    /// The hosts and Secrets that users have confirmed, in the form `edgehost/NAME` and `secret/NAME`.
    public var confirmed: [String] {
        confirmations.map { $0.hasPrefix(Self.reporter) ? "edgehost/" + $0.dropFirst(Self.reporter.count) : $0 }
    }

    private var confirmations: [String] {
        (annotation(Self.confirmationAnnotation) ?? "").split(separator: ",").map(String.init)
    }

    /// Whether a host may report the site's state: it belongs to the control plane, or users have confirmed it. A
    /// backup may contain none of the current control-plane hosts.
    public func mayReport(_ host: String) -> Bool {
        isOfControlPlane(host) || confirmations.contains(Self.reporter + host)
    }
}
