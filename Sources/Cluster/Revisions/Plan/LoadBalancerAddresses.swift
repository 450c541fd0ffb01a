public import CorbelAPI

/// The addresses that a revision gives to MetalLB for Services of the type LoadBalancer.
///
/// MetalLB does not know which addresses are in use. If it announces that of a host or of the API server, two machines
/// answer for it (https://metallb.io/configuration/).
public struct LoadBalancerAddresses {
    /// Loopback, multicast and other addresses at which no client reaches a server (RFC 6890).
    private static let reservedBlocks = ["0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::1/128", "ff00::/8"]

    /// The entries of all IPAddressPools, such as `192.0.2.16/28` or `192.0.2.20-192.0.2.29`.
    private let entries: [String]

    /// - Precondition: The revision's layers embed their objects.
    public init(of revision: ClusterRevision?) {
        let pools = (revision?.layers ?? []).flatMap { $0.manifests }
            .filter { $0.groupKind == GroupKind("metallb.io", "IPAddressPool") }
        entries = pools.flatMap { $0.spec["addresses"]?.stringList ?? [] }
    }

    public var isEmpty: Bool { entries.isEmpty }

    /// Returns a finding for each entry that is malformed or in use. A problem that the cluster has already only warns,
    /// so that it holds up no other change.
    ///
    /// - Parameter hosts: The cluster's hosts and spares that have registered.
    public func findings(in cluster: EdgeCluster, hosts: [EdgeHost], after running: Self) -> [Finding] {
        let network = cluster.network ?? NetworkSpec()
        let members = hosts.filter { $0.consumerCluster == cluster.name }
        let joining = hosts.filter { $0.consumerCluster != cluster.name }
        let size = cluster.pools.reduce(0) { $0 + $1.hosts.count + $1.spares.count }
        return entries.compactMap { entry in
            guard let problem = Self.problem(of: entry, with: joining + members, of: size, network) else { return nil }
            let known = Self.problem(of: entry, with: members, of: members.count, network)
            return Finding(
                running.entries.contains(entry) && problem == known ? .warns : .blocks, .addressConflict,
                message: "the LoadBalancer addresses \"\(entry)\" \(problem)",
                remedy: "name free addresses of the site's network, such as 192.0.2.20-192.0.2.29 or 192.0.2.20/32")
        }
    }

    private static func problem(
        of entry: String, with hosts: [EdgeHost], of size: Int, _ network: NetworkSpec
    ) -> String? {
        guard let contains = membership(in: entry) else { return "are not an ascending range or a CIDR block" }
        let ends = entry.split { "-/ ".contains($0) }.compactMap { IPAddress(String($0)) }
        if let block = reservedBlocks.first(where: { block in ends.contains { membership(in: block)?($0) == true } }) {
            return "overlap the reserved block \(block)"
        }
        var owners: [(address: String?, name: String)] = hosts.map { ($0.address, $0.name) }
        owners.append((network.controlPlaneEndpoint?.host, "the API server"))
        // A single host answers for all addresses anyway.
        for owner in owners where size != 1 {
            guard let address = IPAddress(owner.address ?? ""), contains(address) else { continue }
            return "include \(address), which is the address of \(owner.name)"
        }
        // Two ranges overlap if one of them contains an address that the other one is written with.
        let written = "\(entry),\(network.podCIDR),\(network.serviceCIDR)".split { "-/, ".contains($0) }
        let shared = written.map(String.init).filter { IPAddress($0).map(contains) ?? false }
        return shared.compactMap(network.range(containing:)).first.map { "overlap spec.network.\($0)" }
    }

    /// Returns the test for an entry's addresses; `nil` if the entry is malformed.
    private static func membership(in entry: String) -> ((IPAddress) -> Bool)? {
        if let block = IPAddressRange(entry) { return block.contains }
        let ends = entry.filter { $0 != " " }.split(separator: "-", omittingEmptySubsequences: false)
            .map { IPAddress(String($0))?.bytes }
        guard ends.count == 2, let first = ends[0], let last = ends[1], first.count == last.count,
            !last.lexicographicallyPrecedes(first)
        else { return nil }
        return { address in
            address.bytes.count == first.count && !address.bytes.lexicographicallyPrecedes(first)
                && !last.lexicographicallyPrecedes(address.bytes)
        }
    }
}
