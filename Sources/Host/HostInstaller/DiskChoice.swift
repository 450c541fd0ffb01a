import CloudConfig
import HostDisk

/// Which disk the installer writes to.
enum DiskChoice: Sendable, Hashable {
    case install(MachineDisk)
    case alreadyInstalled
    /// No disk may be written, for a reason in words for anyone.
    case refuse(String)

    /// Chooses `install.device`, or else the only empty built-in disk. A disk with data is chosen only with
    /// `install.erase`, and only if it cannot be the wrong one. The disk of a host is never chosen: an installer that
    /// stays in its drive would erase it at every boot.
    init(among disks: [MachineDisk], options: InstallOptions) {
        if disks.contains(where: { $0.state == .installed && ($0.isBuiltIn || $0.path == options.device) }) {
            self = .alreadyInstalled
            return
        }
        let allowed = disks.filter { disk in options.device.map { $0 == disk.path } ?? disk.isBuiltIn }
        let free = allowed.filter { $0.state != .used }
        let candidates = free.isEmpty && options.erases ? allowed : free
        if allowed.isEmpty, let device = options.device {
            self = .refuse("This machine has no disk \(device) (install.device). It has: \(Self.names(disks)).")
        } else if allowed.isEmpty {
            self = .refuse("No built-in disk was found in this machine.")
        } else if candidates.isEmpty {
            self = .refuse(
                "There is data on \(Self.names(allowed)), which the installer may not delete (install.erase).")
        } else if candidates.count > 1 {
            self = .refuse("The installer cannot choose among the disks \(Self.names(candidates)) (install.device).")
        } else {
            let disk = candidates[0]
            self = Self.problem(with: disk, slotSize: options.slotSize).map { .refuse($0) } ?? .install(disk)
        }
    }

    private static func problem(with disk: MachineDisk, slotSize: Int64) -> String? {
        let least = DiskLayout.minimumDiskSize(slotSize: slotSize)
        if disk.size < least {
            return "The disk \(disk.path) is too small: it needs at least \(least / 1_000_000_000 + 1) GB."
        }
        guard disk.sectorSize != DiskLayout.sectorSize else { return nil }
        return "The disk \(disk.path) has sectors of \(disk.sectorSize) bytes, but needs sectors of 512 bytes."
    }

    private static func names(_ disks: [MachineDisk]) -> String {
        disks.isEmpty ? "none" : disks.map(\.path).joined(separator: ", ")
    }
}
