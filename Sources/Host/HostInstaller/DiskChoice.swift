import CloudConfig
import HostDisk

/// Which disks the installer writes to.
enum DiskChoice: Sendable, Hashable {
    /// One disk, or the two of a mirror.
    case install([MachineDisk])
    case alreadyInstalled
    /// A selected disk is not there, perhaps because its controller is slow.
    case missing(String)
    /// No disk may be written, for a reason in words for anyone.
    case refuse(String)

    /// Chooses the disks that the options select, or else all built-in ones, if that leaves no choice. What is on a
    /// disk never decides between two: an empty one may be the data disk beside a used boot disk. The disk of a host is
    /// chosen only if a user wants it replaced: an installer that stays in its drive would erase it at every boot.
    init(among disks: [MachineDisk], options: InstallOptions, hasUEFI: Bool) {
        let replaced = disks.filter { $0.state == .replaceable && ($0.isBuiltIn || Self.selects($0, options)) }
        let isOpen = options.devices.isEmpty && options.diskSelector == nil
        let selected = isOpen && !replaced.isEmpty ? replaced : disks.filter { Self.selects($0, options) }
        let count = options.isMirrored ? 2 : 1
        if disks.contains(where: { $0.state == .installed && ($0.isBuiltIn || selected.contains($0)) }) {
            self = .alreadyInstalled
        } else if selected.count < count {
            self = .missing(Self.lack(of: selected, options))
        } else if !replaced.allSatisfy(selected.contains) {
            self = .refuse("The installed host is on \(Self.names(replaced)), but \(Self.names(selected)) is selected.")
        } else if selected.count > count {
            let advice = options.diskSelector == nil ? "Set install.device or" : "Add a field to"
            self = .refuse("The installer cannot choose among \(Self.names(selected)). \(advice) install.diskSelector.")
        } else {
            let problems = selected.compactMap { Self.problem(with: $0, among: disks, options, hasUEFI: hasUEFI) }
            self = (problems.first ?? Self.mirrorProblem(selected)).map { .refuse($0) } ?? .install(selected)
        }
    }

    /// A removable disk has to be named by something that no other disk has.
    private static func selects(_ disk: MachineDisk, _ options: InstallOptions) -> Bool {
        guard options.devices.isEmpty else {
            return ([disk.path] + disk.otherPaths + disk.links).contains(where: options.devices.contains)
        }
        guard let selector = options.diskSelector else { return disk.isBuiltIn }
        let isNamed = [selector.patterns[.serial], selector.patterns[.wwid]].contains { $0?.contains("*") == false }
        return (disk.isBuiltIn || isNamed)
            && selector.matches(labels: disk.labels, gigabytes: disk.gigabytes, type: disk.type)
    }

    private static func lack(of selected: [MachineDisk], _ options: InstallOptions) -> String {
        if !selected.isEmpty { return "install.mirror needs two disks, but only \(names(selected)) is selected." }
        if options.diskSelector != nil { return "No disk matches install.diskSelector." }
        if options.devices.isEmpty { return "No built-in disk was found in this machine." }
        return "This machine has no disk \(options.devices.joined(separator: " or ")) (install.device)."
    }

    private static func problem(
        with disk: MachineDisk, among disks: [MachineDisk], _ options: InstallOptions, hasUEFI: Bool
    ) -> String? {
        // The kernel names the disks of one driver, such as sda and sdb, in the order in which they respond.
        let rivals = disks.filter { $0.path.prefix(7) == disk.path.prefix(7) && !selects($0, options) }
        if !options.devices.isEmpty, !disk.links.contains(where: options.devices.contains), !rivals.isEmpty {
            return "\(disk.path) and \(names(rivals)) can swap their names at any boot. "
                + "Set install.device to a link in /dev/disk, or use install.diskSelector."
        }
        if disk.state == .used, !options.erases {
            return "There is data on \(disk.path), which the installer may not delete (install.erase)."
        }
        let least =
            DiskLayout.minimumDiskSize(slotSize: options.slotSize) + (options.isMirrored ? DiskMirror.margin : 0)
        if disk.size < least {
            return "The disk \(disk.path) is too small: it needs at least \(least / 1_000_000_000 + 1) GB."
        }
        if disk.sectorSize == DiskLayout.sectorSize || disk.sectorSize == DiskLayout.largeSectorSize && hasUEFI {
            return nil
        }
        return "The disk \(disk.path) has sectors of \(disk.sectorSize) bytes. "
            + "They must have 512 bytes, or 4096 if the machine starts with UEFI."
    }

    private static func mirrorProblem(_ disks: [MachineDisk]) -> String? {
        if Set(disks.map(\.sectorSize)).count > 1 {
            return "install.mirror needs disks with the same sector size, unlike \(names(disks))."
        }
        guard disks.count > 1, let disk = disks.first(where: { !$0.otherPaths.isEmpty }) else { return nil }
        return "install.mirror needs disks with one path each, but \(disk.path) is a multipath disk."
    }

    private static func names(_ disks: [MachineDisk]) -> String { disks.map(\.path).joined(separator: ", ") }
}
