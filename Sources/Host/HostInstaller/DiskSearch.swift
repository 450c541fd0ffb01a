import CloudConfig
import CorbelAPI
import Effects
import HostDisk
import HostStorage

/// Waits for the disks of the machine that is being installed, and reads what selects them. It writes to none.
struct DiskSearch: Sendable {
    /// How long no disk may have appeared. A late one could make the choice ambiguous.
    private static let quietTime = Duration.seconds(10)
    /// How long a selected disk may take to appear.
    private static let timeout = Duration.seconds(300)

    let devices: any DeviceStore
    let commands: any CommandRunner
    let time: any TimeSource
    /// See `DiskContent.installationID`.
    var installationID: String?
    let say: @Sendable (String) -> Void

    /// Returns the choice, and all disks.
    ///
    /// - Parameter volume: The disk or partition with the site's user data.
    func choose(
        _ options: InstallOptions, hasUEFI: Bool, without volume: String?
    ) async throws -> (choice: DiskChoice, disks: [MachineDisk]) {
        let deadline = time.uptime + Self.timeout
        var (listed, changed) = (try await list(without: volume), time.uptime)
        var judged: (choice: DiskChoice, disks: [MachineDisk])?
        while true {
            let isLate = time.uptime >= deadline
            if judged == nil, isLate || time.uptime - changed >= Self.quietTime {
                var disks: [MachineDisk] = []
                for disk in listed { disks.append(try await inspected(disk)) }
                let choice = DiskChoice(among: disks, options: options, hasUEFI: hasUEFI)
                guard case .missing(let reason) = choice else { return (choice, disks) }
                if !isLate { say("\(reason) Waiting up to five minutes for more disks.") }
                judged = (choice, disks)
            }
            if isLate, let judged { return judged }
            try await time.sleep(for: .seconds(2))
            let current = try await list(without: volume)
            if current != listed { (listed, changed, judged) = (current, time.uptime, nil) }
        }
    }

    private func list(without volume: String?) async throws -> [MachineDisk] {
        // A disk that does not respond keeps udev busy, and counts as one with data.
        _ = try await commands.run(Command("udevadm", ["settle", "--timeout=30"]))
        let listing = try JSONValue(parsing: try await commands.output(of: "lsblk", MachineDisk.lsblkArguments))
        return MachineDisk.list(listing, without: volume)
    }

    private func inspected(_ listed: MachineDisk) async throws -> MachineDisk {
        var disk = listed
        // A disk that cannot be read may have data.
        disk.state = (try? await state(of: disk.path)) ?? .used
        for path in [disk.path] + disk.otherPaths {
            let links = try await commands.run(Command("udevadm", ["info", "--root", "--query=symlink", path])).output
            disk.links += String(repairing: links).split(whereSeparator: \.isWhitespace).map(String.init).sorted()
        }
        return disk
    }

    private func state(of path: String) async throws -> DiskState {
        let device = try await devices.open(path, for: .reading)
        let start = try? await device.read(at: 0, count: DiskState.inspectedBytes)
        await device.close()
        // Only status 2 means that nothing was found.
        let probe = try await commands.run(Command("blkid", ["--probe", path]))
        let hasSignature = probe.termination != .exited(2)
        return start.map { DiskState(start: $0, hasSignature: hasSignature, installationID: installationID) } ?? .used
    }
}
