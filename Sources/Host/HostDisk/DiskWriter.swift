public import CorbelAPI
import Digests
public import Effects

/// Makes a disk, or a file, the disk of a new host.
///
/// The first write and the last one each replace the first sector, which a disk does atomically: first with a marker,
/// and last with the MBR that makes the partition table valid. Each write is durable before the next one starts. A
/// power cut therefore leaves the disk as it was, ``DiskState/unfinished``, or complete.
public struct DiskWriter: Sendable {
    private static let chunkSize = 4 << 20

    private let path: String
    private let layout: DiskLayout
    private let content: DiskContent
    private let files: any FileStore
    private let devices: any DeviceStore
    private let commands: any CommandRunner

    public init(
        path: String, layout: DiskLayout, content: DiskContent, files: any FileStore, devices: any DeviceStore,
        commands: any CommandRunner
    ) {
        self.path = path
        self.layout = layout
        self.content = content
        self.files = files
        self.devices = devices
        self.commands = commands
    }

    /// Erases the disk, and writes everything but the partition table. Needs `mke2fs` and `debugfs`.
    ///
    /// - Parameters:
    ///   - userData: The content's user data, with that of the site merged over it.
    ///   - isMirrored: Whether the disk is a RAID of two, which GRUB has to know.
    ///   - scratch: A directory that only this user can read.
    ///   - progress: Receives what is being done, in words for anyone.
    /// - Throws: `corrupt` if the disk does not return what it should have been given.
    public func write(
        userData: JSONValue, kernelArguments: String, isMirrored: Bool = false, scratch: String,
        progress: @Sendable (String) -> Void
    ) async throws {
        let bootArea = try bootArea().setting(kernelArguments: kernelArguments, isMirrored: isMirrored)
        progress("preparing the disk")
        // GRUB must not find an earlier OS image in slot B, nor the first boot a mark for erasure.
        let slotB = [layout.slotB.upperBound - DiskLayout.mebibyte, layout.slotB.lowerBound]
        try await Self.erase(path, size: layout.diskSize, alsoAt: slotB + [layout.data.lowerBound], devices: devices)
        try await makeDataPartition(content.dataFiles(userData: userData), scratch: scratch)
        try await Self.withDevice(path, of: devices) { device in
            let rest = Array(bootArea.bytes.dropFirst(DiskLayout.sectorSize))
            try await device.write(rest, at: Int64(DiskLayout.sectorSize))
            try await forEachChunk("copying the OS image", progress) { offset, count in
                let chunk = try await files.read(content.systemPath, at: offset, count: count)
                try await device.write(chunk, at: layout.slotA.lowerBound + offset)
            }
            try await verify(device, bootArea: rest, progress)
            let labels = SlotLabels.initial(for: content.system)
            try await device.write(labels, at: layout.slotA.upperBound - Int64(labels.count))
        }
    }

    /// Marks a disk as unfinished. Nothing then takes it for what it was, not even a RAID by the disk's end.
    ///
    /// - Parameter offsets: Further places at which to clear 1 MiB.
    public static func erase(
        _ path: String, size: Int64, alsoAt offsets: [Int64] = [], devices: any DeviceStore
    ) async throws {
        try await withDevice(path, of: devices) { device in
            try await device.write(DiskState.unfinishedMarker, at: 0)
            let zeros = [UInt8].zeros(Int(DiskLayout.mebibyte))
            for offset in [size - DiskLayout.mebibyte] + offsets { try await device.write(zeros, at: offset) }
        }
    }

    private func bootArea() throws -> BootArea {
        guard let area = content.bootAreas[layout.sectorSize] else {
            throw EffectError(.invalid, "there is no boot loader for sectors of \(layout.sectorSize) bytes")
        }
        return area
    }

    /// Completes the disk. Whatever was mounted from it since `write` has to be unmounted.
    public func commit(random: any RandomSource) async throws {
        let table = PartitionTable(layout, bootID: content.installationID, random: random)
        try await Self.withDevice(path, of: devices) { device in
            // These writes also flush whatever other programs have written.
            for (offset, bytes) in table.copies { try await device.write(bytes, at: offset) }
            try await device.write(table.protectiveMBR(code: bootArea().code), at: 0)
        }
    }

    /// Reads the copy back. A bad USB stick, or a bad disk, may return wrong data without an error.
    private func verify(_ device: any BlockDevice, bootArea: [UInt8], _ progress: (String) -> Void) async throws {
        try await device.dropCache()
        var hash = SHA256Digest()
        try await forEachChunk("checking the copy", progress) { offset, count in
            hash.update(try await device.read(at: layout.slotA.lowerBound + offset, count: count))
        }
        let written = try await device.read(at: Int64(DiskLayout.sectorSize), count: bootArea.count)
        guard hash.prefixed == content.system.digest,
            SHA256Digest.prefixed(of: written) == SHA256Digest.prefixed(of: bootArea)
        else { throw EffectError(.corrupt, "the copy of the OS image on \(path) differs from the original") }
    }

    /// Calls `body` with the offset and the size of each chunk of the system, and reports every tenth of it.
    private func forEachChunk(
        _ activity: String, _ progress: (String) -> Void, _ body: (Int64, Int) async throws -> Void
    ) async throws {
        let size = content.system.byteCount
        var reported: Int64?
        for offset in stride(from: 0, to: size, by: Self.chunkSize) {
            try Task.checkCancellation()
            let percent = offset * 10 / size * 10
            if percent != reported { progress("\(activity): \(percent)%") }
            reported = percent
            try await body(offset, min(Self.chunkSize, Int(size - offset)))
        }
    }

    private func makeDataPartition(_ dataFiles: [String: [UInt8]], scratch: String) async throws {
        let tree = "\(scratch)/data"
        try await files.makeDirectory("\(tree)/trusted-keys", mode: 0o700)
        for (name, bytes) in dataFiles { try await files.writeDurably("\(tree)/\(name)", bytes, mode: 0o600) }
        let offset = "offset=\(layout.firstData.lowerBound)"
        // The script `encrypted-data` looks for the first label.
        let label = layout.encryptsData ? "corbel-seed" : "corbel-data"
        let options = ["-q", "-F", "-t", "ext4", "-L", label, "-d", tree, "-E", "\(offset),root_owner=0:0"]
        try await run("mke2fs", options + [path, "\(layout.firstData.count / 1024)k"])
        // The files have the IDs of whoever runs this, which on the host may be those of any user.
        let script = (dataFiles.keys.sorted() + ["trusted-keys"]).map { "sif /\($0) uid 0\nsif /\($0) gid 0\n" }
        try await run("debugfs", ["-w", "-f", "-", "\(path)?\(offset)"], input: script.joined())
    }

    private func run(_ program: String, _ arguments: [String], input: String = "") async throws {
        let command = Command(program, arguments, input: Array(input.utf8), timeout: .seconds(1800))
        let result = try await commands.run(command)
        guard result.isSuccess else { throw EffectError(.ioError, "\(program) failed: \(result.failureReason)") }
    }

    private static func withDevice(
        _ path: String, of devices: any DeviceStore, _ body: (any BlockDevice) async throws -> Void
    ) async throws {
        let device = try await devices.open(path, for: .writing)
        do {
            try await body(device)
        } catch {
            await device.close()
            throw error
        }
        await device.close()
    }
}
