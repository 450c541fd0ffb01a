/// The configuration with which dnsmasq sends listed machines to their installers, and ignores all others.
///
/// As a proxy DHCP server (PXE 2.1, section 2.2), dnsmasq hands out no addresses: the site's own server still does.
/// The firmware loads iPXE by TFTP, and iPXE, which names itself in option 175, then gets its script by HTTP.
struct ProxyDHCP {
    /// Where Debian's package `ipxe` has its programs.
    static let programDirectory = "/usr/lib/ipxe"
    /// dnsmasq's names of the firmware, each with its build of iPXE. Both builds use the firmware's network driver.
    static let programs = [("x86PC", "undionly.kpxe"), ("BC_EFI", "snponly.efi"), ("X86-64_EFI", "snponly.efi")]

    let address: String
    /// The URL of each machine's iPXE script, by its MAC address.
    let scripts: [String: String]
    /// The directory that TFTP serves.
    let directory: String

    var text: String {
        var lines = [
            "port=0", "bind-interfaces", "listen-address=\(address)", "dhcp-range=\(address),proxy", "leasefile-ro",
            "dhcp-ignore=tag:!listed", "dhcp-match=set:ipxe,175", "enable-tftp", "tftp-root=\(directory)",
        ]
        lines += Self.programs.map { "pxe-service=tag:!ipxe,\($0),Corbel,\($1)" }
        for (index, (mac, script)) in scripts.sorted(by: <).enumerated() {
            lines += ["dhcp-mac=set:listed,\(mac)", "dhcp-mac=set:machine\(index),\(mac)"]
            lines += Self.programs.map { "pxe-service=tag:ipxe,tag:machine\(index),\($0.0),Corbel,\(script)" }
        }
        return lines.map { $0 + "\n" }.joined()
    }
}
