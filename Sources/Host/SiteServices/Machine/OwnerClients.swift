import Components
public import HubConnection
import HubSync
public import ResourceClient

/// Clients of the owners that may have the host's HostMachine: its site, once that is known, then the hub.
public struct OwnerClients: Sendable {
    public static let hub = "hub"

    let access: SiteAccess
    let hub: HubLink

    public init(access: SiteAccess, hub: HubLink) {
        self.access = access
        self.hub = hub
    }

    public func inOrder() async -> [(name: String, client: any ResourceClient)] {
        var owners: [(name: String, client: any ResourceClient)] = []
        // A site whose CA cannot be read counts as unknown. That of a fenced host may be what the lost hosts of
        // a restored cluster have started again, and would hide the hub's reset.
        if hub.session.value.instructions?.isFenced != true, let site = try? await access.host() {
            owners.append(("site", site))
        }
        owners.append((Self.hub, await hub.cachingClient()))
        return owners
    }
}
