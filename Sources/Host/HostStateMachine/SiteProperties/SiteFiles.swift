public import CorbelAPI

/// The configuration files for a host's site properties.
///
/// All are in `/run`, and each boot writes them anew from the confirmed properties. So no file outlives its property,
/// and a power failure ends a trial. Sources: systemd.network(5), systemd.netdev(5), resolved.conf(5) and
/// timesyncd.conf(5).
public struct SiteFiles: Sendable, Hashable {
    /// The files of systemd-networkd.
    public let network: [HostFile]
    /// The file of systemd-resolved.
    public let resolver: HostFile?
    /// The time servers, for ``ChronyConfiguration`` or, on a host without chrony, for systemd-timesyncd.
    public let time: HostFile?
    /// The environment of containerd and kubelet. Only root can read it, since it may contain a password.
    public let proxy: HostFile?

    public var all: [HostFile] { network + [resolver, time, proxy].compactMap(\.self) }

    /// - Parameter properties: Valid properties.
    public init(_ properties: SiteProperties) {
        network = Self.networkFiles(properties)
        // The routing domain `~.` prefers these servers to those from DHCP.
        let domains = properties.searchDomains + (properties.nameservers.isEmpty ? [] : ["~."])
        let resolver = Self.setting("DNS", properties.nameservers) + Self.setting("Domains", domains)
        self.resolver = Self.dropIn(for: "resolved", "[Resolve]", resolver)
        time = Self.dropIn(for: "timesyncd", "[Time]", Self.setting("NTP", properties.ntpServers))
        proxy = properties.proxy.flatMap { Self.environment($0, properties.interfaces) }
    }

    private static func setting(_ key: String, _ values: [String]) -> [String] {
        values.isEmpty ? [] : ["\(key)=\(values.joined(separator: " "))"]
    }

    private static func file(_ path: String, _ lines: [String], mode: Int = 0o644) -> HostFile {
        HostFile(path: path, text: lines.joined(separator: "\n") + "\n", mode: mode)
    }

    private static func dropIn(for service: String, _ section: String, _ lines: [String]) -> HostFile? {
        lines.isEmpty ? nil : file("/run/systemd/\(service).conf.d/90-corbel.conf", [section] + lines)
    }

    // MARK: Proxy

    private static func environment(_ proxy: SiteProxy, _ interfaces: [SiteInterface]) -> HostFile? {
        guard proxy.isSet else { return nil }
        let direct =
            ["localhost", "127.0.0.0/8", "::1", ".svc", ".cluster.local"] + interfaces.flatMap { $0.addresses }
        let variables: [(name: String, value: String?)] = [
            ("HTTP_PROXY", proxy.httpProxy), ("HTTPS_PROXY", proxy.httpsProxy ?? proxy.httpProxy),
            ("NO_PROXY", (direct + proxy.noProxy).joined(separator: ",")),
        ]
        let lines = variables.compactMap { name, value in value.map { "\(name)=\($0)" } }
        return file("/run/corbel/proxy.env", lines, mode: 0o600)
    }

    // MARK: Interfaces

    private static func networkFiles(_ properties: SiteProperties) -> [HostFile] {
        var files: [HostFile] = []
        for interface in properties.interfacesAndLinks {
            let vlans = properties.interfaces.filter { $0.vlan?.link == interface.name }.map { "VLAN=\($0.name)" }
            files.append(file(path(interface.name, "network"), networkLines(interface, adding: vlans)))
            if let device = deviceLines(interface) { files.append(file(path(interface.name, "netdev"), device)) }
            for port in interface.bond?.ports ?? [] {
                let lines = ["[Match]", "Name=\(port)", "[Link]", "RequiredForOnline=no", "[Network]"]
                files.append(file(path(port, "network"), lines + ["Bond=\(interface.name)"]))
            }
        }
        return files
    }

    /// The first file that matches an interface counts, so these precede the system's.
    private static func path(_ name: String, _ kind: String) -> String {
        "/run/systemd/network/05-corbel-\(name).\(kind)"
    }

    private static func deviceLines(_ interface: SiteInterface) -> [String]? {
        let head = ["[NetDev]", "Name=\(interface.name)"]
        if let vlan = interface.vlan { return head + ["Kind=vlan", "[VLAN]", "Id=\(vlan.id)"] }
        // Without monitoring, a bond keeps sending through a port that has lost its cable.
        return interface.bond.map { head + ["Kind=bond", "[Bond]", "Mode=\($0.mode.rawValue)", "MIIMonitorSec=100ms"] }
    }

    private static func networkLines(_ interface: SiteInterface, adding vlans: [String]) -> [String] {
        let hasAddress = interface.usesDHCP || !interface.addresses.isEmpty
        var lines = ["[Match]", "Name=\(interface.name)", "[Link]", "RequiredForOnline=\(hasAddress ? "yes" : "no")"]
        if let mtu = interface.mtu { lines.append("MTUBytes=\(mtu)") }
        lines += ["[Network]"] + vlans + interface.addresses.map { "Address=\($0)" }
        if let gateway = interface.gateway { lines.append("Gateway=\(gateway)") }
        if !interface.nameservers.isEmpty { lines += setting("DNS", interface.nameservers) + ["Domains=~."] }
        if !hasAddress { lines.append("LinkLocalAddressing=no") }
        // The host's own programs use its address, so it stays while the cable is out or the DHCP server is down.
        guard interface.usesDHCP else { return lines + ["IPv6AcceptRA=no", "ConfigureWithoutCarrier=yes"] }
        lines += ["DHCP=yes", "IPv6AcceptRA=yes", "IgnoreCarrierLoss=yes", "KeepConfiguration=yes"]
        return lines + ["[DHCPv4]", "ClientIdentifier=mac"] + (interface.nameservers.isEmpty ? [] : ["UseDNS=no"])
    }
}

extension SiteProperties {
    /// The interfaces, and the ports that carry a VLAN without being listed, which use DHCP.
    var interfacesAndLinks: [SiteInterface] {
        let links = Set(self.interfaces.compactMap { $0.vlan?.link }).subtracting(self.interfaces.map { $0.name })
        return self.interfaces + links.sorted().map { name in SiteInterface { $0.name = name } }
    }
}
