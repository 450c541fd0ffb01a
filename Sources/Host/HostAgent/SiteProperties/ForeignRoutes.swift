import APICore
import Effects
import HostStorage

/// The routes that programs other than systemd-networkd have added, above all those of the pod network to other nodes.
///
/// The kernel drops them when their interface loses its address, even for a moment. Their owner may not notice that for
/// minutes, while the node is Ready and cannot reach the pods of other nodes.
struct ForeignRoutes {
    /// How many seconds systemd-networkd may take to configure an interface again.
    private static let attempts = 10

    private let effects: HostEffects
    /// The arguments of `ip route add` for each route. They name no interface, since an address may move to a bond.
    private let routes: [[String]]

    /// Reads the routes through gateways from the main table, except default routes, which site properties set.
    init(effects: HostEffects) async throws {
        self.effects = effects
        var routes: [JSONValue] = []
        for family in ["-4", "-6"] {
            let output = try await NetworkInterfaces(effects: effects).run(["-json", family, "route", "show"])
            routes += (try? JSONValue(parsing: output))?.arrayValue ?? []
        }
        self.routes = routes.compactMap { route in
            let origin = route["protocol"]?.stringValue ?? "boot"
            guard let destination = route["dst"]?.stringValue, destination != "default",
                let gateway = route["gateway"]?.stringValue, !["static", "dhcp", "ra"].contains(origin)
            else { return nil }
            let metric = route["metric"]?.intValue.map { ["metric", "\($0)"] } ?? []
            let source = route["prefsrc"]?.stringValue.map { ["src", $0] } ?? []
            let isOnLink = route["flags"]?.stringList?.contains("onlink") == true || gateway.hasPrefix("fe80:")
            let link = isOnLink ? ["dev", route["dev"]?.stringValue ?? "", "onlink"] : []
            return [destination, "via", gateway, "proto", origin] + metric + source + link
        }
    }

    /// Adds the routes that are gone, as soon as their gateways are reachable again.
    ///
    /// - Returns: The destinations of those that it could not add.
    func restore() async throws -> [String] {
        var missing = routes
        for _ in 0..<Self.attempts where !missing.isEmpty {
            try await effects.time.sleep(for: .seconds(1))
            var failed: [[String]] = []
            for route in missing {
                let result = try await effects.commands.run(Command("ip", ["route", "add"] + route))
                if !result.isSuccess, !result.failureReason.contains("File exists") { failed.append(route) }
            }
            missing = failed
        }
        return missing.map { $0[0] }
    }
}
