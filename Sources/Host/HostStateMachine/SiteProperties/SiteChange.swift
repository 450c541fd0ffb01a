public import CorbelAPI

/// What a running host has to do to get from some site properties to others, in this order.
public struct SiteChange: Sendable, Hashable {
    public let removedPaths: [String]
    public let files: [HostFile]
    /// Arguments of `ip` for what systemd-networkd leaves behind. They fail harmlessly if that is gone already.
    /// They name a port by its ID in the properties.
    public private(set) var cleanUps: [[String]]
    /// The IDs of the ports that return to their permanent MAC addresses.
    public let restoredPorts: [String]
    /// The CAs that the system's trust store has afterwards, besides its own.
    public let caCertificates: [String]
    public let reloadsNetwork: Bool
    /// The services to restart if they run.
    public let services: [String]
    /// The overlay interface to create.
    public private(set) var overlay: OverlayInterface?

    public init(from old: SiteProperties, to new: SiteProperties, legacy: SiteNetwork? = nil) {
        let before = SiteFiles(old, legacy: legacy)
        let after = SiteFiles(new, legacy: legacy)
        let paths = after.all.map(\.path)
        removedPaths = before.all.map(\.path).filter { !paths.contains($0) }
        reloadsNetwork = before.network != after.network
        // A later reload would configure each interface anew whose file has been written, even with the same content.
        files = before.network == after.network ? after.all.filter { !after.network.contains($0) } : after.all
        let next = new.links
        cleanUps = old.links.flatMap { Self.cleanUps(of: $0, among: next) }
        restoredPorts = old.links.filter { link in
            link.kind == .ethernet && link.device.macAddress != nil
                && Self.successor(of: link, among: next)?.device.macAddress == nil
        }.map(\.id)
        caCertificates = new.certificates
        // A restart of these two leaves containers running. They read the trust store only once.
        let affectsRuntime = before.proxy != after.proxy || old.certificates != new.certificates
        var services = affectsRuntime ? ["containerd", "kubelet"] : []
        if before.resolver != after.resolver { services.append("systemd-resolved") }
        if before.time != after.time { services.append("systemd-timesyncd") }
        self.services = services
    }

    /// - Parameter own: The properties in the host's own user data.
    init(from old: SiteAssignment, to new: SiteAssignment, over own: SiteProperties, legacy: SiteNetwork?) {
        self.init(from: old.laid(over: own), to: new.laid(over: own), legacy: legacy)
        guard old.overlay != new.overlay else { return }
        cleanUps.append(["link", "delete", "dev", OverlayInterface.name])
        overlay = new.overlay
    }

    /// Whether the host would run exactly as before.
    public var isEmpty: Bool { !reloadsNetwork && services.isEmpty && cleanUps.isEmpty }

    /// With another `match`, the same ID may be another port.
    private static func successor(of link: NetworkLink, among links: [NetworkLink]) -> NetworkLink? {
        links.first { $0.id == link.id && $0.device.match == link.device.match }
    }

    /// systemd-networkd neither changes nor deletes a virtual device, does not restore an MTU, and lets an interface
    /// that uses DHCP keep its addresses and routes.
    private static func cleanUps(of link: NetworkLink, among links: [NetworkLink]) -> [[String]] {
        let successor = successor(of: link, among: links)
        let (old, next) = (link.device, successor?.device ?? NetworkDevice())
        // A bridge may have ports of virtual machines, and so stays when its own ports change.
        let isSameDevice =
            NetworkdFiles.netdev(link) == successor.map(NetworkdFiles.netdev) && old.link == next.link
            && old.macAddress == next.macAddress
            && (link.kind != .bond || old.ports == next.ports)
        if link.kind != .ethernet, !isSameDevice { return [["link", "delete", "dev", link.id]] }
        var cleanUps = old.ports.filter { !next.ports.contains($0) }.map { ["link", "set", "dev", $0, "nomaster"] }
        for route in old.routes where !next.routes.contains(route) {
            cleanUps.append(
                ["route", "delete", route.to] + (route.gateway.map { ["via", $0] } ?? []) + ["dev", link.id])
        }
        let removed = old.addresses.filter { !next.addresses.contains($0) }
        cleanUps += removed.map { ["address", "delete", $0, "dev", link.id] }
        if old.mtu != nil, next.mtu == nil { cleanUps.append(["link", "set", "dev", link.id, "mtu", "1500"]) }
        return cleanUps
    }
}
