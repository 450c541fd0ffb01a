import CorbelAPI

/// The files of systemd-networkd for a host's network. Sources: systemd.network(5), systemd.netdev(5) and
/// systemd.link(5).
public struct NetworkdFiles {
    /// The first file that matches an interface counts, so these precede the system's.
    private static let prefix = "/run/systemd/network/05-corbel-"

    private let links: [NetworkLink]
    /// Whether netplan's defaults apply. They do not to the short form, or to a network of Corbel 0.1.0.
    private let isNetplan: Bool
    /// Whether the DNS servers of a device get the routing domain `~.`. That prefers them to those from DHCP, and ranks
    /// them with the site's `nameservers`, which would otherwise hide them.
    private let prefersNameservers: Bool

    init(_ properties: SiteProperties, legacy: SiteNetwork?) {
        links = properties.links
        isNetplan = properties.interfaces.isEmpty && properties.network != legacy
        prefersNameservers = !isNetplan || !properties.nameservers.isEmpty
    }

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
            guard let value = parameter.value(in: link.device) ?? defaults[parameter.key] else { return nil }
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
        let isPort = links.contains { $0.device.ports.contains(link.id) }
        let hasAddress =
            !isPort && (device.usesDHCP || device.acceptsAdvertisements == true || !device.addresses.isEmpty)
        // Unlike in netplan, a device without an address gets no IPv6, so that machines on it cannot reach the host.
        let linkLocal: [NetworkDevice.Family] = isPort ? [] : device.linkLocal ?? (hasAddress ? [.ipv6] : [])
        let advertised = device.acceptsAdvertisements ?? (isNetplan ? linkLocal.contains(.ipv6) : device.usesDHCP)
        var lines = Self.match(link) + ["[Link]", "RequiredForOnline=\(Self.word(hasAddress && !device.isOptional))"]
        lines += Self.line("MTUBytes", device.mtu) + Self.line("MACAddress", device.macAddress)
        lines += ["[Network]"] + memberships(of: link)
        lines += device.addresses.map { "Address=\($0)" } + device.gateways.map { "Gateway=\($0)" }
        let servers = device.nameservers.addresses
        let domains = device.nameservers.search + (prefersNameservers && !servers.isEmpty ? ["~."] : [])
        for (key, values) in [("DNS", servers), ("Domains", domains)] where !values.isEmpty {
            lines.append("\(key)=\(values.joined(separator: " "))")
        }
        lines.append(
            "LinkLocalAddressing=" + Self.word(ipv4: linkLocal.contains(.ipv4), ipv6: linkLocal.contains(.ipv6)))
        lines.append("IPv6AcceptRA=\(Self.word(advertised))")
        if !device.usesDHCP || device.ignoresCarrier == true || (isNetplan && link.kind != .ethernet) {
            lines.append("ConfigureWithoutCarrier=yes")
        }
        return lines + dhcp(device) + device.routes.flatMap(Self.route)
    }

    /// Returns the lines that name the VLANs on a device, and the bond or bridge that it is a port of.
    private func memberships(of link: NetworkLink) -> [String] {
        let vlans = links.filter { $0.device.link == link.id }.map { "VLAN=\($0.id)" }
        guard let owner = links.first(where: { $0.device.ports.contains(link.id) }) else { return vlans }
        let isPrimary = owner.kind.parameters.contains {
            $0.key == "primary" && $0.value(in: owner.device) == .string(link.id) && $0.hasEffect(on: owner.device)
        }
        return vlans + ["\(owner.kind == .bond ? "Bond" : "Bridge")=\(owner.id)"]
            + (isPrimary ? ["PrimarySlave=yes"] : [])
    }

    /// The host's own programs use its address, so that stays while the cable is out or the DHCP server is down.
    private func dhcp(_ device: NetworkDevice) -> [String] {
        guard device.usesDHCP else { return [] }
        let families = Self.word(ipv4: device.dhcp4, ipv6: device.dhcp6)
        var lines = ["DHCP=\(families)", "IgnoreCarrierLoss=yes", "KeepConfiguration=yes"]
        // The section that netplan writes, [DHCP], also holds for DHCPv6 and for the metric of advertised routes.
        let overrides = device.dhcp4 ? device.dhcp4Overrides : device.dhcp6Overrides
        let isShared = isNetplan && (!device.dhcp6 || overrides == device.dhcp6Overrides)
        lines += [isShared ? "[DHCP]" : "[DHCPv4]", "ClientIdentifier=\((device.dhcpIdentifier ?? .mac).rawValue)"]
        guard isNetplan else {
            let usesDNS = overrides.usesDNS ?? (device.nameservers.addresses.isEmpty ? nil : false)
            lines += Self.line("UseDNS", usesDNS.map { Self.word($0) })
            lines += Self.line("UseRoutes", overrides.usesRoutes.map { Self.word($0) })
            return lines + Self.line("RouteMetric", overrides.routeMetric)
        }
        let flags: [(String, Bool?)] = [
            ("UseMTU", overrides.usesMTU ?? true), ("UseDNS", overrides.usesDNS), ("UseRoutes", overrides.usesRoutes),
            ("UseNTP", overrides.usesNTP), ("UseHostname", overrides.usesHostname),
            ("SendHostname", overrides.sendsHostname),
        ]
        lines.append("RouteMetric=\(overrides.routeMetric ?? 100)")
        for (key, flag) in flags { lines += Self.line(key, flag.map { Self.word($0) }) }
        lines += Self.line("UseDomains", overrides.usesDomains.map { $0.stringValue ?? $0.encodedText })
        return lines + Self.line("Hostname", overrides.hostname)
    }

    private static func route(_ route: NetworkDevice.Route) -> [String] {
        let everything = route.via?.contains(":") == true ? "::/0" : "0.0.0.0/0"
        var lines = ["[Route]", "Destination=\(route.to == "default" ? everything : route.to)"]
        lines += route.gateway.map { ["Gateway=\($0)"] } ?? ["Scope=\((route.scope ?? .link).rawValue)"]
        lines += line("PreferredSource", route.from) + line("Metric", route.metric)
        return lines + (route.isOnLink ? ["GatewayOnLink=yes"] : [])
    }

    private static func line(_ key: String, _ value: (some CustomStringConvertible)?) -> [String] {
        value.map { ["\(key)=\($0)"] } ?? []
    }

    private static func word(ipv4: Bool, ipv6: Bool) -> String { ipv4 == ipv6 ? word(ipv4) : ipv4 ? "ipv4" : "ipv6" }

    private static func word(_ flag: Bool) -> String { flag ? "yes" : "no" }
}
