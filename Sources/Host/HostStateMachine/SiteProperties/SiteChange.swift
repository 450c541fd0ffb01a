public import CorbelAPI

/// What a running host has to do to get from some site properties to others, in this order.
public struct SiteChange: Sendable, Hashable {
    public let removedPaths: [String]
    public let files: [HostFile]
    /// Arguments of `ip` for what systemd-networkd leaves behind. They fail harmlessly if that is gone already.
    public private(set) var cleanUps: [[String]]
    /// The CAs that the system's trust store has afterwards, besides its own.
    public let caCertificates: [String]
    public let reloadsNetwork: Bool
    /// The services to restart if they run.
    public let services: [String]
    /// The overlay interface to create.
    public private(set) var overlay: OverlayInterface?

    public init(from old: SiteProperties, to new: SiteProperties) {
        let (before, after) = (SiteFiles(old), SiteFiles(new))
        let paths = after.all.map(\.path)
        removedPaths = before.all.map(\.path).filter { !paths.contains($0) }
        reloadsNetwork = before.network != after.network
        // A later reload would configure each interface anew whose file has been written, even with the same content.
        files = before.network == after.network ? after.all.filter { !after.network.contains($0) } : after.all
        cleanUps = old.interfaces.flatMap { interface in
            Self.cleanUps(of: interface, next: new.interfaces.first { $0.name == interface.name })
        }
        caCertificates = new.certificates
        // A restart of these two leaves containers running. They read the trust store only once.
        let affectsRuntime = before.proxy != after.proxy || old.certificates != new.certificates
        var services = affectsRuntime ? ["containerd", "kubelet"] : []
        if before.resolver != after.resolver { services.append("systemd-resolved") }
        if before.time != after.time { services.append("systemd-timesyncd") }
        self.services = services
    }

    /// - Parameter own: The properties in the host's own user data.
    init(from old: SiteAssignment, to new: SiteAssignment, over own: SiteProperties) {
        self.init(from: old.laid(over: own), to: new.laid(over: own))
        guard old.overlay != new.overlay else { return }
        cleanUps.append(["link", "delete", "dev", OverlayInterface.name])
        overlay = new.overlay
    }

    /// Whether the host would run exactly as before.
    public var isEmpty: Bool { !reloadsNetwork && services.isEmpty && cleanUps.isEmpty }

    /// systemd-networkd neither changes nor deletes a VLAN or a bond, does not restore an MTU, and lets an interface
    /// that uses DHCP keep its addresses.
    private static func cleanUps(of old: SiteInterface, next: SiteInterface?) -> [[String]] {
        if old.vlan != nil || old.bond != nil, old.vlan != next?.vlan || old.bond != next?.bond {
            return [["link", "delete", "dev", old.name]]
        }
        let removed = old.addresses.filter { next?.addresses.contains($0) != true }
        var cleanUps = removed.map { ["address", "delete", $0, "dev", old.name] }
        if old.mtu != nil, next?.mtu == nil { cleanUps.append(["link", "set", "dev", old.name, "mtu", "1500"]) }
        return cleanUps
    }
}
