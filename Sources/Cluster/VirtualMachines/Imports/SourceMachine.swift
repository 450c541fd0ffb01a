/// The hardware of a guest of VMware, as virt-v2v has found it.
public struct SourceMachine: Sendable, Hashable {
    public struct Interface: Sendable, Hashable {
        /// The name of the port group.
        public let network: String
        /// An OVA has one only if it was exported with its addresses.
        public let macAddress: String?
    }

    /// virt-v2v names the disks `sda` to `sdz`, and further ones in another way.
    static let diskLimit = 26

    /// Such as `Windows Server 2019 Standard`.
    public let system: String
    public let processors: Int
    public let memoryMiB: Int
    public let firmware: VirtualMachine.Firmware
    /// A guess for Windows, since virt-v2v does not report whether it has found drivers.
    public var devices: VirtualMachine.Devices
    /// In bytes, as the guest sees them.
    public let diskSizes: [Int64]
    public let interfaces: [Interface]

    /// Reads the report of ``ImportJob``: the output of `virt-v2v --print-source`, and lines of virt-v2v-inspector's.
    ///
    /// Returns `nil` unless it has the memory, 1 to 26 disks and at most 32 interfaces. The report is untrusted.
    init?(report: String) {
        let lines = report.split(separator: "\n").map { $0.drop(while: \.isWhitespace) }
        func values(after prefix: String, before end: Character = "\n") -> [String] {
            lines.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count).prefix { $0 != end }) }
        }
        let sizes = values(after: "<virtual-size>", before: "<").map { Int64($0) ?? 0 }
        guard let memory = values(after: "memory: ", before: " ").first.flatMap({ Int($0) }), memory >= 1 << 20,
            (1...Self.diskLimit).contains(sizes.count), sizes.allSatisfy({ $0 > 0 && $0 <= 1 << 50 })
        else { return nil }
        let family = values(after: "<name>", before: "<").first ?? ""
        let product = values(after: "<product_name>", before: "<").first ?? ""
        let distribution = values(after: "<distro>", before: "<").first ?? ""
        // The product name of Debian is only its version.
        system = product.first?.isLetter == true ? product : "\(distribution) \(product)"
        processors = values(after: "nr vCPUs: ").first.flatMap { Int($0) } ?? 1
        memoryMiB = memory >> 20
        firmware = lines.contains("firmware: uefi") || lines.contains("<firmware type='uefi'/>") ? .uefi : .bios
        devices = family == "windows" && !lines.contains("virtio-win") ? .emulated : .virtio
        diskSizes = sizes
        interfaces = lines.compactMap { line in
            guard let match = line.prefixMatch(of: /(?:Bridge|Network) "(.*)"(?: mac: ([0-9A-Fa-f:]{17}))?/)
            else { return nil }
            return Interface(network: String(match.1), macAddress: match.2?.lowercased())
        }
        guard interfaces.count <= VirtualMachine.interfaceLimit else { return nil }
    }
}
