public import ControlLoop
public import CorbelAPI

/// Gives each host of a cluster an address in the cluster's overlay. It is a part of the claim, and ends with it.
private struct OverlayAddresses {
    private let overlay: NetworkOverlay
    private var taken: Set<String>
    /// By the names of hosts. Some have none if the range is full.
    private(set) var addresses: [String: String] = [:]

    /// - Parameter admitted: The hosts that may be members, and so cannot change their addresses.
    init(_ overlay: NetworkOverlay, for hosts: [EdgeHost], admitted: Set<String>, endpoint: String?) {
        self.overlay = overlay
        taken = Set([endpoint].compactMap(\.self))
        let members = hosts.filter { admitted.contains($0.name) }
        for host in members where host.address == host.consumer?.overlayAddress { offer(host.address, to: host) }
        // A hub that was restored from a backup learns the addresses that it has given out since.
        for host in members { offer(host.address, to: host) }
        for host in hosts { offer(host.consumer?.overlayAddress, to: host) }
        for host in hosts where addresses[host.name] == nil {
            // Only a change of its address shows that a host has entered this overlay.
            let free = overlay.firstAddress { [taken] in !taken.contains($0) && $0 != host.address }
            offer(free, to: host)
        }
    }

    private mutating func offer(_ address: String?, to host: EdgeHost) {
        guard let address, addresses[host.name] == nil, overlay.isUsable(address) else { return }
        if taken.insert(address).inserted { addresses[host.name] = address }
    }
}

extension HostClaims {
    /// Adds overlay addresses to the claims, and withholds each new host from the cluster until it uses its own.
    public mutating func assignOverlayAddresses(of cluster: EdgeCluster, in snapshot: Snapshot) {
        guard let network = cluster.network, let overlay = network.overlay else { return }
        let hosts = snapshot.list(EdgeHost.self, namespace: cluster.namespace, with: .cluster, cluster.name)
            .sorted { $0.name < $1.name }
        var admitted = Set(cluster.members)
        // The overlay of a pending cluster may still change.
        for pool in cluster.acceptedPools where cluster.phase != .pending {
            admitted.formUnion(pool.hosts + pool.spares)
        }
        let plan = OverlayAddresses(
            overlay, for: hosts, admitted: admitted, endpoint: network.controlPlaneEndpoint?.host)
        for var host in hosts where claimed.contains(host.name) {
            let address = plan.addresses[host.name]
            if host.consumer?.overlayAddress != address {
                host.consumer?.overlayAddress = address
                toClaim.append(host)
            }
            guard !admitted.contains(host.name), address == nil || host.address != address else { continue }
            claimed.remove(host.name)
            waits.append(Self.wait(for: host, toEnter: overlay))
        }
    }

    private static func wait(for host: EdgeHost, toEnter overlay: NetworkOverlay) -> Wait {
        guard let address = host.consumer?.overlayAddress else {
            return Wait(
                .waitingForOverlay, "the overlay \(overlay.cidr) has no free address for \(host.name)", on: host.key,
                unblockedBy: "another host leaves the cluster")
        }
        return Wait(
            .waitingForOverlay, "\(host.name) does not use its overlay address \(address) yet", on: host.key,
            unblockedBy: "it applies its site properties; see the condition SiteApplied of its EdgeHost")
    }
}
