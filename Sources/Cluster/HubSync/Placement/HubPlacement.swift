public import CorbelAPI

/// What a hub that runs on its own hosts tells each of them: where the hubs are, and the host's part in running them
/// (`docs/decisions/local-management.md`).
public struct HubPlacement: Sendable, Hashable {
    public typealias Role = PlacementFormat.Role

    /// A host posts `{"hasData": true}` here if it has the data of a member, and gets its placement.
    public static let path = "/registration/v1alpha1/placement"
    /// The project of the hosts that may run the hub.
    public static let project = "default"
    /// The ports of the hub, of its etcd for clients on the same host, and of its etcd for other members.
    public static let hubPort = 7443, storePort = 7449, peerPort = 7450

    public var role: Role
    /// The addresses of the members of etcd; empty before the migration.
    public var hubs: [String] = []
    /// The virtual IP or the name of the hub's cluster; `nil` unless the site owns that.
    public var endpoint: String?
    /// etcd's `--initial-cluster`, for a learner that has yet to start.
    public var initialCluster: String?
    /// The certificate and the key of etcd's CA in PEM, for the same learner.
    public var storeCA: String?, storeCAKey: String?
    /// The hub's recovery key, without which a new member cannot read the store. It comes with etcd's CA.
    public var recoveryKey: String?
    /// What the replication is waiting for.
    public var wait: String?

    public init(role: Role) { self.role = role }

    /// Returns `nil` if there is no role that this release knows.
    public init?(json: JSONValue) {
        let stored = PlacementFormat(json: json)
        guard let role = stored.role else { return nil }
        self.role = role
        hubs = stored.hubs
        endpoint = stored.endpoint
        initialCluster = stored.initialCluster
        storeCA = stored.storeCA
        storeCAKey = stored.storeCAKey
        recoveryKey = stored.recoveryKey
        wait = stored.wait
    }

    public var json: JSONValue {
        var stored = PlacementFormat()
        stored.role = role
        stored.hubs = hubs
        stored.endpoint = endpoint
        stored.initialCluster = initialCluster
        stored.storeCA = storeCA
        stored.storeCAKey = storeCAKey
        stored.recoveryKey = recoveryKey
        stored.wait = wait
        return stored.json
    }

    /// Returns the URL at which other members of etcd reach the one on a host.
    public static func peerURL(_ address: String) -> String {
        "https://\(address.contains(":") ? "[\(address)]" : address):\(peerPort)"
    }

    /// Returns what a host that has this placement keeps after a hub's response, without secrets.
    public func following(_ response: HubPlacement) -> HubPlacement {
        var next = self
        switch (role, response.role) {
        case (.first, .migrating): next.role = .migrating
        // Such a host has the only copy of the objects, and no other host may start a store of its own.
        case (.first, _), (.migrating, _), (.recovering, _), (_, .first), (_, .migrating), (_, .recovering): break
        default: next.role = response.role
        }
        if !response.hubs.isEmpty { next.hubs = response.hubs }
        next.endpoint = response.endpoint ?? endpoint
        next.initialCluster = response.initialCluster ?? initialCluster
        return next
    }

    /// Whether the host runs `corbel serve`.
    public var runsHub: Bool { role == .first || role == .voter }

    /// Returns the addresses at which a host looks for a hub, in order: its own, the one in use, and all others.
    public func candidates(own address: String, current: String?) -> [String] {
        let preferred: [String?] = [runsHub ? address : nil, current]
        let all: [String] = preferred.compactMap { $0 } + hubs + (endpoint.map { [$0] } ?? [])
        var seen: Set<String> = runsHub ? [] : [address]
        return all.filter { seen.insert($0).inserted }
    }
}
