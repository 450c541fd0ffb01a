import CorbelAPI
import Effects
import HostStorage

/// The VXLAN device of a host's overlay (`docs/decisions/site-properties.md`).
struct OverlayLink: Sendable {
    /// All hosts of the Ethernet segment. Switches flood this group even if they filter others (RFC 4541, 2.1.2).
    private static let group = "224.0.0.1"
    /// Pod networks use 4789 and 8472, and devices with other options cannot share a port.
    private static let port = "7451"

    let files: any FileStore
    let commands: any CommandRunner

    func exists() async throws -> Bool { try await files.exists("/sys/class/net/\(OverlayInterface.name)") }

    /// Creates the device, or completes it. It has no local address, so it sends from whichever its link has.
    func bringUp(_ overlay: OverlayInterface) async throws {
        let name = OverlayInterface.name
        if try await !exists() {
            // With the same MAC address in every boot, the ARP caches of the others stay valid.
            let bytes: [UInt8] = [2, 0] + (IPAddress(overlay.address)?.bytes ?? [])
            try await ip([
                "link", "add", name, "address", bytes.map { String($0, radix: 16) }.joined(separator: ":"), "type",
                "vxlan", "id", String(overlay.id), "group", Self.group, "dstport", Self.port, "dev", overlay.link,
            ])
        }
        try await ip(["address", "replace", overlay.cidr, "dev", name])
        try await ip(["link", "set", name, "up"])
    }

    /// Returns the interface that has the host's address, or else that of the default route: DHCP may have replaced
    /// the address. Empty if there is neither.
    func carrier(of address: String) async throws -> String {
        if let name = try await query(["address", "show", "to", address], "ifname")?.stringValue { return name }
        return try await query(["route", "show", "default"], "dev")?.stringValue ?? ""
    }

    /// Returns the address at which the site's other machines reach the host.
    func outerAddress(of overlay: OverlayInterface) async throws -> String? {
        let addresses = try await query(["-4", "address", "show", "dev", overlay.link], "addr_info")
        return addresses?.arrayValue?.first?["local"]?.stringValue
    }

    private func query(_ words: [String], _ key: String) async throws -> JSONValue? {
        let output = try await ip(["-json"] + words)
        return (try? JSONValue(parsing: output))?.arrayValue?.compactMap { $0[key] }.first
    }

    @discardableResult
    private func ip(_ words: [String]) async throws -> [UInt8] { try await commands.output(of: "ip", words) }
}
