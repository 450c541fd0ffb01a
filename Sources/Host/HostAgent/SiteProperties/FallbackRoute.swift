import Components
import CorbelAPI
import Effects
import HostStorage

/// The default route of a cluster member at a site that has no router.
///
/// The kernel looks for a route to a Service's address before kube-proxy translates it, and Flannel and K3s find their
/// interface by the default route. This route leads nowhere, and any other default route takes precedence.
struct FallbackRoute: Sendable {
    private static let metric = String(Int32.max)

    /// The node's address.
    let address: String
    let effects: HostEffects

    func addIfMissing() async throws { if try await isMissing() { try await add() } }

    private var isIPv6: Bool { address.contains(":") }

    private func isMissing() async throws -> Bool {
        let path = isIPv6 ? "/proc/net/ipv6_route" : "/proc/net/route"
        guard try await effects.files.exists(path) else { return false }
        let table = String(repairing: try await effects.files.read(path, limit: 8 << 20))
        return !Self.hasDefaultRoute(table, isIPv6: isIPv6)
    }

    /// Whether the kernel's table has a route to all addresses that leads to an interface (proc_pid_net(5)).
    static func hasDefaultRoute(_ table: String, isIPv6: Bool) -> Bool {
        table.split(separator: "\n").contains { line in
            let columns = line.split(whereSeparator: \.isWhitespace)
            guard columns.count >= 10 else { return false }
            return isIPv6 ? columns[1] == "00" && columns[9] != "lo" : columns[7] == "00000000" && columns[0] != "*"
        }
    }

    private func add() async throws {
        let interfaces = NetworkInterfaces(effects: effects)
        let holder = try await interfaces.query(["address", "show", "up", "to", address])?.first
        guard let name = holder?["ifname"]?.stringValue, name != "lo" else { return }
        // No machine chooses these addresses for itself (RFC 3927, 2.1; RFC 5453).
        let gateway = isIPv6 ? ["fe80::fdff:ffff:ffff:ff80"] : ["169.254.0.254", "onlink"]
        try await interfaces.run(
            ["route", "replace", "default", "via"] + gateway + ["dev", name, "src", address, "metric", Self.metric])
    }
}

/// Keeps the ``FallbackRoute`` of a member. A link loses its routes when it is reconfigured.
struct FallbackRouteController: Component {
    let name = "fallback route"
    let interval: Duration? = .seconds(10)
    let effects: HostEffects
    /// Returns the addresses of the node, one for each of its cluster's IP families; none without a cluster.
    let addresses: @Sendable () async throws -> [String]

    func reconcile() async throws {
        for address in try await addresses() {
            try await FallbackRoute(address: address, effects: effects).addIfMissing()
        }
    }
}
