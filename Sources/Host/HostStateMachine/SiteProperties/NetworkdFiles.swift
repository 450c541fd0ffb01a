import CorbelAPI

/// The files of systemd-networkd for a host's network. Sources: systemd.network(5), systemd.netdev(5) and
/// systemd.link(5).
public struct NetworkdFiles {
    /// The first file that matches an interface counts, so these precede the system's.
    private static let prefix = "/run/systemd/network/05-corbel-"

    let links: [NetworkLink]

    /// Returns the ID of the device that one of these files configures; `nil` for any other file.
    public static func id(ofFile path: String) -> String? {
        guard path.hasPrefix(prefix), path.hasSuffix(".network") else { return nil }
        return String(path.dropFirst(prefix.count).dropLast(".network".count))
    }

    var all: [HostFile] {
        links.flatMap { link in
            let files = [("network", network(link)), ("netdev", Self.netdev(link)), ("link", Self.renaming(link))]
            return files.filter { !$1.isEmpty }.map { kind, lines in
                HostFile(
                    path: "\(Self.prefix)\(link.id).\(kind)", text: lines.joined(separator: "\n") + "\n", mode: 0o644)
            }
        }
    }

    /// Returns the lines that create a virtual device; none for a port.
    static func netdev(_ link: NetworkLink) -> [String] {
        let head = ["[NetDev]", "Name=\(link.id)"]
        switch link.kind {
        case .ethernet: return []
        case .vlan: return head + ["Kind=vlan", "[VLAN]"] + line("Id", link.device.vlanID)
        case .bond:
            // Without monitoring, a bond keeps sending through a port that has lost its cable.
            return head + ["Kind=bond", "[Bond]"] + parameters(of: link, defaults: ["mii-monitor-interval": 100])
        case .bridge:
            let defaults: JSONValue = link.device.parameters == nil ? [:] : ["stp": true]
            return head + ["Kind=bridge", "[Bridge]"] + parameters(of: link, defaults: defaults)
        }
    }

    private static func parameters(of link: NetworkLink, defaults: JSONValue) -> [String] {
        link.kind.parameters.filter { !$0.setting.isEmpty }.compactMap { parameter in
            guard let value = link.device.parameters?[parameter.key] ?? defaults[parameter.key] else { return nil }
            let text = value.stringValue ?? value.encodedText
            return "\(parameter.setting)=\(text)\(text.allSatisfy(\.isNumber) ? parameter.unit : "")"
        }
    }

    private static func renaming(_ link: NetworkLink) -> [String] {
        link.device.newName.map { match(link) + ["[Link]", "Name=\($0)"] } ?? []
    }

    private static func match(_ link: NetworkLink) -> [String] {
        guard let match = link.device.match else { return ["[Match]", "Name=\(link.id)"] }
        let keys = [
            ("PermanentMACAddress", match.macAddress), ("Path", match.path), ("Name", match.name),
            ("Driver", match.driver),
        ]
        // A pattern such as `en*` must not also match a VLAN on that port, and only physical ports have no kind.
        return ["[Match]"] + keys.flatMap { line($0, $1) } + (match.name == nil ? [] : ["Kind=!*"])
    }

    private func network(_ link: NetworkLink) -> [String] {
        let device = link.device
        let advertised = device.acceptsAdvertisements ?? device.usesDHCP
        let hasAddress = device.usesDHCP || advertised || !device.addresses.isEmpty
        var lines = Self.match(link) + ["[Link]", "RequiredForOnline=\(Self.word(hasAddress && !device.isOptional))"]
        lines += Self.line("MTUBytes", device.mtu) + Self.line("MACAddress", device.macAddress)
        lines += ["[Network]"] + memberships(of: link)
        lines += device.addresses.map { "Address=\($0)" } + device.gateways.map { "Gateway=\($0)" }
        let servers = device.nameservers.addresses
        // The routing domain `~.` prefers these servers to those of other devices.
        for (key, values) in [
            ("DNS", servers), ("Domains", device.nameservers.search + (servers.isEmpty ? [] : ["~."])),
        ]
        where !values.isEmpty {
            lines.append("\(key)=\(values.joined(separator: " "))")
        }
        let linkLocal = device.linkLocal ?? (hasAddress ? nil : [])
        lines += Self.line(
            "LinkLocalAddressing", linkLocal.map { Self.word(ipv4: $0.contains(.ipv4), ipv6: $0.contains(.ipv6)) })
        lines += Self.dhcp(device, acceptsAdvertisements: advertised)
        return lines + device.routes.flatMap(Self.route)
    }

    /// Returns the lines that name the VLANs on a device, and the bond or bridge that it is a port of.
    private func memberships(of link: NetworkLink) -> [String] {
        let vlans = links.filter { $0.device.link == link.id }.map { "VLAN=\($0.id)" }
        guard let owner = links.first(where: { $0.device.ports.contains(link.id) }) else { return vlans }
        let isPrimary = owner.device.parameters?["primary"] == .string(link.id)
        return vlans + ["\(owner.kind == .bond ? "Bond" : "Bridge")=\(owner.id)"]
            + (isPrimary ? ["PrimarySlave=yes"] : [])
    }

    /// The host's own programs use its address, so that stays while the cable is out or the DHCP server is down.
    private static func dhcp(_ device: NetworkDevice, acceptsAdvertisements: Bool) -> [String] {
        let advertisements = "IPv6AcceptRA=\(word(acceptsAdvertisements))"
        guard device.usesDHCP else { return [advertisements, "ConfigureWithoutCarrier=yes"] }
        let families = word(ipv4: device.dhcp4, ipv6: device.dhcp6)
        let overrides = device.dhcp4Overrides
        let usesDNS = overrides.usesDNS ?? (device.nameservers.addresses.isEmpty ? nil : false)
        var lines = ["DHCP=\(families)", advertisements, "IgnoreCarrierLoss=yes", "KeepConfiguration=yes"]
        lines += ["[DHCPv4]", "ClientIdentifier=\((device.dhcpIdentifier ?? .mac).rawValue)"]
        lines += line("UseDNS", usesDNS.map { word($0) })
        return lines + line("UseRoutes", overrides.usesRoutes.map { word($0) })
            + line("RouteMetric", overrides.routeMetric)
    }

    private static func route(_ route: NetworkDevice.Route) -> [String] {
        let everything = route.via?.contains(":") == true ? "::/0" : "0.0.0.0/0"
        var lines = ["[Route]", "Destination=\(route.to == "default" ? everything : route.to)"]
        lines += route.via.map { ["Gateway=\($0)"] } ?? ["Scope=link"]
        lines += line("PreferredSource", route.from) + line("Metric", route.metric)
        return lines + (route.isOnLink ? ["GatewayOnLink=yes"] : [])
    }

    private static func line(_ key: String, _ value: (some CustomStringConvertible)?) -> [String] {
        value.map { ["\(key)=\($0)"] } ?? []
    }

    private static func word(ipv4: Bool, ipv6: Bool) -> String { ipv4 == ipv6 ? word(ipv4) : ipv4 ? "ipv4" : "ipv6" }

    private static func word(_ flag: Bool) -> String { flag ? "yes" : "no" }
}
