/// The machine and its devices: `EdgeHost.status.inventory.hardware`. The agent omits what it cannot determine.
public struct HostHardware: NestedObject {
    public final class Fields: Sendable {
        public let vendor = Field<String?>("vendor", "The maker of the machine.", .length(0...80))
        public let model = Field<String?>("model", "The machine's model.", .length(0...80))
        public let serialNumber = Field<String?>("serialNumber", "The machine's serial number.", .length(0...80))
        public let firmware = Field<String?>("firmware", "The version of the BIOS or UEFI firmware.", .length(0...80))
        public let disks = Field<[Disk]>("disks", "The first 48 local disks.", .count(0...48))
        public let ports = Field<[Port]>("ports", "The first 24 network ports.", .count(0...24))
        public let degradedArrays = Field<[String]>(
            "degradedArrays", "The first 16 software RAID arrays that lack a disk, such as a mirrored boot disk.",
            .omitEmpty, .count(0...16), .each(.length(0...80)))
        public let gpus = Field<[String]>(
            "gpus", "The makers and models of the first 16 GPUs.", .count(0...16), .each(.length(0...80)))
    }

    public static let fields = Fields()
    public var json: JSONValue

    public init(json: JSONValue) { self.json = json }

    /// A local disk.
    public struct Disk: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The kernel's name, such as `nvme0n1`.", .length(0...80))
            public let model = Field<String?>("model", "The disk's model.", .length(0...80))
            public let serialNumber = Field<String?>("serialNumber", "The disk's serial number.", .length(0...80))
            public let bytes = Field<Int64?>("bytes", "The size in bytes.")
            public let passesSMART = Field<Bool?>(
                "smartPassed", "The disk's own assessment. Absent if it has none, or the host lacks `smartctl`.")
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// A physical network port, or a member of a bond.
    public struct Port: NestedObject {
        public final class Fields: Sendable {
            public let name = Field<String>("name", "The name of the interface.", .length(0...80))
            public let macAddress = Field<String?>("macAddress", "The permanent MAC address.", .length(0...80))
            public let hasCarrier = Field<Bool>("carrier", "Whether the port has a link.")
            public let speed = Field<Int?>("speed", "The speed of the link in Mbit/s.", .counter)
            public let bond = Field<String?>("bond", "The bond that the port belongs to.", .length(0...80))
        }

        public static let fields = Fields()
        public var json: JSONValue

        public init(json: JSONValue) { self.json = json }
    }

    /// What needs a repair, such as "the disk sda (serial number Z1) is failing".
    public var faults: [String] {
        let disks = self.disks.filter { $0.passesSMART == false }.map { disk in
            "the disk \(disk.name) \(disk.serialNumber.map { "(serial number \($0)) " } ?? "")is failing"
        }
        let ports = self.ports.filter { !$0.hasCarrier }.compactMap { port in
            port.bond.map { "the port \(port.name) of the bond \($0) has no link" }
        }
        return disks + self.degradedArrays.map { "the RAID array \($0) lacks a disk" } + ports
    }

    /// All names and numbers by which people search for a machine.
    public var searchTerms: [String] {
        let machine: [String?] = [self.vendor, self.model, self.serialNumber, self.firmware]
        let disks: [String?] = self.disks.flatMap { [$0.model, $0.serialNumber] }
        let ports: [String?] = self.ports.map { $0.macAddress }
        return (machine + disks + ports).compactMap(\.self) + self.gpus
    }
}
