import Effects
import HostDisk
import HostStorage

/// Makes two disks one RAID 1, which firmware and GRUB take for two ordinary disks
/// (`docs/decisions/boot-by-grub.md`).
struct DiskMirror: Sendable {
    /// The array. The script `start-slot` assembles it under the same name.
    static let path = "/dev/md127"
    /// What the array leaves free at the end of its disks, for its metadata and for a slightly smaller replacement.
    static let margin: Int64 = 128 << 20

    let disks: [MachineDisk]
    let devices: any DeviceStore
    let commands: any CommandRunner

    /// The size of the array in bytes.
    var size: Int64 { (((disks.map(\.size).min() ?? 0) - Self.margin) >> 20) << 20 }

    /// Erases the disks, and starts the array.
    func create() async throws {
        for disk in disks { try await DiskWriter.erase(disk.path, size: disk.size, devices: devices) }
        // With this format, the metadata is at the end of each disk.
        let options = ["--level=1", "--metadata=1.0", "--bitmap=internal", "--homehost=any", "--name=corbel", "--run"]
        let shape = ["--raid-devices=\(disks.count)", "--size=\(size >> 10)K"]
        try await commands.output(of: "mdadm", ["--create", Self.path] + options + shape + disks.map(\.path))
    }

    /// Stops the array in order. The host completes its first synchronization.
    func stop() async throws {
        _ = try await commands.run(Command("udevadm", ["settle", "--timeout=30"]))
        try await commands.output(of: "mdadm", ["--stop", Self.path])
    }
}
