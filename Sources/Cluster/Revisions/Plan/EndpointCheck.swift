import CorbelAPI

/// Checks that a cluster's endpoint can be a virtual IP in the networks of its hosts.
///
/// The site's leader adds the endpoint to the interface that has its own address, and announces it there.
struct EndpointCheck {
    private static let remedy =
        "set spec.network.controlPlaneEndpoint.host to a free address of the control-plane hosts' network, or to a "
        + "DNS name"

    private let endpoint: IPAddress
    private let cluster: EdgeCluster
    /// The cluster's hosts and spares.
    private let hosts: [EdgeHost]
    private let controlPlane: Set<String>

    /// Returns `nil` for a DNS name, and for an overlay, whose addresses the hub assigns.
    init?(of cluster: EdgeCluster, _ plan: UpdatePlan, hosts: [EdgeHost]) {
        guard let endpoint = IPAddress(cluster.network?.controlPlaneEndpoint?.host ?? ""),
            cluster.network?.overlay == nil
        else { return nil }
        let names = Set(plan.hosts.map { $0.name } + cluster.pools.flatMap { $0.spares })
        self.endpoint = endpoint
        self.cluster = cluster
        self.hosts = hosts.filter { names.contains($0.name) }.sorted { $0.name < $1.name }
        controlPlane = Set(plan.hosts.filter { $0.role == .controlPlane }.map { $0.name })
    }

    /// Whether the cluster runs already, as one does that this hub takes over.
    var hasMembers: Bool { hosts.contains { $0.consumerCluster == cluster.name && $0.siteStatus.isMember } }

    /// Whether the cluster runs with another endpoint.
    var isPending: Bool { IPAddress(cluster.currentEndpoint.host ?? "") != endpoint }

    /// Returns the most important problem. One that the cluster has already only warns, so that it holds up no update.
    ///
    /// - Parameter isNew: Whether the cluster does not run with this endpoint yet.
    func finding(isNew: Bool, joining: Set<String>) -> Finding? {
        func found(_ severity: Finding.Severity, _ fact: String, of host: String? = nil) -> Finding {
            Finding(
                severity, .addressConflict, host: host, message: "the endpoint \(endpoint) \(fact)",
                remedy: host.map { "give \($0) another address" } ?? Self.remedy)
        }
        let added = isNew ? [] : hosts.filter { joining.contains($0.name) }
        for host in added {
            // A control-plane host may return to a cluster whose endpoint has always been its address.
            let severity: Finding.Severity = controlPlane.contains(host.name) ? .risks : .blocks
            if let fact = ownership(by: host) { return found(severity, fact, of: host.name) }
        }
        if let fact = (hosts.compactMap(ownership) + hosts.compactMap(reservation)).first {
            return found(isNew ? .blocks : .warns, fact)
        }
        // A router may still lead to it, or the site may be staged in another network.
        return hosts.compactMap(distance).first.map { found(isNew ? .risks : .warns, $0) }
    }

    private func ownership(by host: EdgeHost) -> String? {
        guard
            IPAddress(host.address ?? "") == endpoint
                || host.networks.contains(where: { $0.ipAddresses.contains(endpoint) }),
            controlPlane != [host.name]
        else { return nil }
        return "is an address of \(host.name), so it cannot move between the control-plane hosts"
    }

    private func reservation(in host: EdgeHost) -> String? {
        let networks = host.networks
        if let range = networks.flatMap({ $0.addresses }).first(where: {
            IPAddressRange($0)?.reserves(endpoint) == true
        }) {
            return "is the network or broadcast address of \(host.name)'s \(range)"
        }
        if networks.flatMap({ $0.gateways }).contains(where: { IPAddress($0) == endpoint }) {
            return "is a gateway of \(host.name)"
        }
        // A single host may be its own server.
        if hosts.contains(where: { IPAddress($0.address ?? "") == endpoint }) { return nil }
        let site = host.site.laid(over: cluster.siteProperties)
        let servers = site.nameservers + site.ntpServers + site.links.flatMap { $0.device.nameservers.addresses }
        return servers.contains { IPAddress($0) == endpoint } ? "is a DNS or time server of \(host.name)" : nil
    }

    private func distance(from host: EdgeHost) -> String? {
        let networks = host.networks
        guard controlPlane.contains(host.name), !networks.contains(where: { $0.ipAddresses.contains(endpoint) }) else {
            return nil
        }
        // A host that has not registered may take its address from any interface.
        let address = IPAddress(host.address ?? "")
        if address == nil, host.site.links.contains(where: { $0.device.usesDHCP }) { return nil }
        let own = networks.filter { network in address.map { network.ipAddresses.contains($0) } ?? true }
        let ranges = Set(own.flatMap { $0.addresses }).sorted()
        if ranges.isEmpty || ranges.contains(where: { IPAddressRange($0)?.contains(endpoint) == true }) { return nil }
        return
            "is outside the network of \(host.name) (\(ranges.joined(separator: ", "))), so clients may not reach it "
            + "while that host holds it"
    }
}

extension EdgeHost {
    /// The networks that the host reports, and the static ones of its site properties.
    var networks: [HostNetwork] {
        let configured = self.site.links.map { link -> HostNetwork in
            var network = HostNetwork()
            network.addresses = link.device.addresses
            network.gateways = link.device.gateways + link.device.routes.compactMap(\.gateway)
            return network
        }
        return self.inventory.networks + configured
    }
}
