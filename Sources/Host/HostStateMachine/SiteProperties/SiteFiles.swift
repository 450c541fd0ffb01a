public import CorbelAPI

/// The configuration files for a host's site properties.
///
/// All are in `/run`, and each boot writes them anew from the confirmed properties. So no file outlives its property,
/// and a power failure ends a trial. Sources: resolved.conf(5) and timesyncd.conf(5).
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

    /// - Parameters:
    ///   - properties: Valid properties.
    ///   - legacy: See ``SiteRecord/legacyNetwork(over:)``.
    public init(_ properties: SiteProperties, legacy: SiteNetwork? = nil) {
        network = NetworkdFiles(properties, legacy: legacy).all
        // The routing domain `~.` prefers these servers to those from DHCP.
        let domains = properties.searchDomains + (properties.nameservers.isEmpty ? [] : ["~."])
        let resolver = Self.setting("DNS", properties.nameservers) + Self.setting("Domains", domains)
        self.resolver = Self.dropIn(for: "resolved", "[Resolve]", resolver)
        time = Self.dropIn(for: "timesyncd", "[Time]", Self.setting("NTP", properties.ntpServers))
        proxy = properties.proxy.flatMap { Self.environment($0, properties.links) }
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

    private static func environment(_ proxy: SiteProxy, _ links: [NetworkLink]) -> HostFile? {
        guard proxy.isSet else { return nil }
        let direct =
            ["localhost", "127.0.0.0/8", "::1", ".svc", ".cluster.local"] + links.flatMap { $0.device.addresses }
        let variables: [(name: String, value: String?)] = [
            ("HTTP_PROXY", proxy.httpProxy), ("HTTPS_PROXY", proxy.httpsProxy ?? proxy.httpProxy),
            ("NO_PROXY", (direct + proxy.noProxy).joined(separator: ",")),
        ]
        let lines = variables.compactMap { name, value in value.map { "\(name)=\($0)" } }
        return file("/run/corbel/proxy.env", lines, mode: 0o600)
    }
}
