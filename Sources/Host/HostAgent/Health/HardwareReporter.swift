import Components
import CorbelAPI
import Effects
import HostStorage

/// Reads the machine's model and devices with standard tools, and reports failing disks and ports without a link.
struct HardwareReporter: Component {
    /// Disks are asked less often than ports, since some pause their work for it.
    private static let diskInterval = Duration.seconds(1800)
    /// The transports of disks that belong to another machine, and come and go with pods.
    private static let remoteTransports: Set = ["iscsi", "fc", "tcp", "rdma"]

    let name = "hardware"
    let interval: Duration? = .seconds(60)
    let current = Observed<HostHardware?>(nil)
    private let effects: HostEffects
    private let report: @Sendable ([String]) async -> Void
    private var lastFullReading: Duration?

    /// - Parameter report: Called with the faults after each reading.
    init(effects: HostEffects, report: @escaping @Sendable ([String]) async -> Void) {
        self.effects = effects
        self.report = report
    }

    mutating func reconcile() async {
        var hardware = current.value ?? HostHardware()
        if lastFullReading.map({ effects.time.uptime - $0 >= Self.diskInterval }) ?? true {
            hardware = await machine()
            (hardware.disks, hardware.gpus) = (await disks(), await gpus())
            lastFullReading = effects.time.uptime
        }
        hardware.ports = await ports()
        let arrays = try? await effects.files.read("/proc/mdstat", limit: 1 << 20)
        hardware.degradedArrays = Self.degradedArrays(in: String(repairing: arrays ?? []))
        current.change { $0 = hardware }
        // The script `boot-loader` runs while the agent does not.
        let loader = await text(at: "/var/lib/corbel/boot-loader-failure").map {
            "the boot loader is not updated: \($0)"
        }
        await report(Array((hardware.faults + (loader.map { [$0] } ?? [])).prefix(16)))
    }

    private func machine() async -> HostHardware {
        let dmi = "/sys/class/dmi/id"
        var hardware = HostHardware()
        hardware.vendor = await text(at: "\(dmi)/sys_vendor")
        hardware.serialNumber = await text(at: "\(dmi)/product_serial")
        hardware.firmware = await text(at: "\(dmi)/bios_version")
        // Many ARM boards have a device tree instead of DMI.
        for path in ["\(dmi)/product_name", "/sys/firmware/devicetree/base/model"] where hardware.model == nil {
            hardware.model = await text(at: path)
        }
        return hardware
    }

    private func disks() async -> [HostHardware.Disk] {
        let listed = await json(
            "lsblk", ["--json", "--bytes", "--nodeps", "--output=NAME,TYPE,TRAN,SIZE,MODEL,SERIAL"])
        var disks: [HostHardware.Disk] = []
        for device in listed["blockdevices"]?.arrayValue ?? [] where device["type"] == "disk" && disks.count < 48 {
            guard let name = Self.tidy(device["name"]?.stringValue), let size = device["size"]?.intValue, size > 0,
                !Self.remoteTransports.contains(device["tran"]?.stringValue ?? ""),
                !["zram", "rbd", "nbd", "drbd", "pxd"].contains(where: name.hasPrefix)
            else { continue }
            let health = await json("smartctl", ["--json", "--health", "/dev/\(name)"])
            var disk = HostHardware.Disk()
            (disk.name, disk.bytes, disk.passesSMART) = (name, Int64(size), health["smart_status", "passed"]?.boolValue)
            disk.model = Self.tidy(device["model"]?.stringValue)
            disk.serialNumber = Self.tidy(device["serial"]?.stringValue)
            disks.append(disk)
        }
        return disks
    }

    private func ports() async -> [HostHardware.Port] {
        var ports: [HostHardware.Port] = []
        for link in await json("ip", ["-json", "-details", "link", "show"]).arrayValue ?? [] where ports.count < 24 {
            let isBonded = link["linkinfo", "info_slave_kind"] == "bond"
            guard let name = Self.tidy(link["ifname"]?.stringValue), link["link_type"] == "ether",
                isBonded || link["linkinfo", "info_kind"] == nil
            else { continue }
            var port = HostHardware.Port()
            (port.name, port.hasCarrier) = (name, link["flags"]?.stringList?.contains("LOWER_UP") == true)
            port.macAddress = Self.tidy((link["permaddr"] ?? link["address"])?.stringValue)
            port.bond = isBonded ? Self.tidy(link["master"]?.stringValue) : nil
            port.speed = await text(at: "/sys/class/net/\(name)/speed").flatMap { Int($0) }.flatMap {
                (1...10_000_000).contains($0) ? $0 : nil
            }
            ports.append(port)
        }
        return ports
    }

    /// In `/proc/mdstat`, the line after an array's name has an underscore for each missing disk, as in `[U_]`.
    static func degradedArrays(in status: String) -> [String] {
        let lines = status.split(separator: "\n")
        let degraded = zip(lines, lines.dropFirst()).filter { $0.hasPrefix("md") && $1.contains(/\[U*_[U_]*\]/) }
        return degraded.prefix(16).compactMap { tidy(String($0.0.prefix { $0 != " " })) }
    }

    /// A line of `lspci -mm` is the slot, and then the class, the maker and the model, each in quotes.
    private func gpus() async -> [String] {
        let lines = String(repairing: await output("lspci", ["-mm"])).split(separator: "\n")
        let gpus = lines.map { $0.split(separator: "\"", omittingEmptySubsequences: false) }.filter { fields in
            fields.count > 5 && ["VGA", "3D", "Display"].contains(where: fields[1].hasPrefix)
        }
        return gpus.prefix(16).compactMap { Self.tidy("\($0[3]) \($0[5])") }
    }

    private func text(at path: String) async -> String? {
        await (try? effects.files.read(path, limit: 4096)).flatMap { Self.tidy(String(repairing: $0)) }
    }

    /// A tool that is missing or fails says nothing. The exit code of `smartctl` is not zero for a failing disk.
    private func output(_ program: String, _ arguments: [String]) async -> [UInt8] {
        await (try? effects.commands.run(Command(program, arguments, outputLimit: 4 << 20, timeout: .seconds(20))))?
            .output ?? []
    }

    private func json(_ program: String, _ arguments: [String]) async -> JSONValue {
        await (try? JSONValue(parsing: output(program, arguments))) ?? [:]
    }

    /// Firmware pads its texts with spaces and zeros.
    private static func tidy(_ text: String?) -> String? {
        let words = (text ?? "").utf8.split { $0 <= 0x20 || $0 > 0x7E }
        return words.isEmpty ? nil : String(repairing: Array(words.joined(separator: [0x20])).prefix(80))
    }
}
