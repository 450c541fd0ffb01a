import CorbelAPI
public import Effects
import HostDisk
import HostStateMachine

/// GRUB with the two copies of the boot variables that `grub.cfg` reads: the files `boot-0.env` and
/// `boot-1.env` in a directory of the EFI system partition.
///
/// The files are written in place, because a boot loader does not replay a file system's journal, and would still see
/// the old content of a replaced file. ``GrubEnvironment`` converts between their format and the state machine's
/// blocks.
public struct GrubBootLoader: BootLoader {
    private let directory: String
    private let files: any FileStore
    private let devices: any DeviceStore
    private let mountTable: String

    /// - Parameters:
    ///   - directory: GRUB's `prefix`.
    ///   - mountTable: The kernel's list of mounted file systems.
    public init(
        directory: String, files: any FileStore, devices: any DeviceStore, mountTable: String = "/proc/self/mounts"
    ) {
        self.directory = directory
        self.files = files
        self.devices = devices
        self.mountTable = mountTable
    }

    /// Throws `notFound` if the partition with the files is not mounted.
    public func readBlock(_ index: Int) async throws -> [UInt8] {
        let path = path(of: index)
        guard try await exists(path) else { return [] }
        return try await withDevice(path, for: .reading) { device in
            guard device.byteCount == Self.size else { return [] }
            let bytes = try await device.read(at: 0, count: GrubEnvironment.size)
            if bytes.allSatisfy({ $0 == 0 }) { return [] }
            // An invalid copy must not become a valid block.
            return GrubEnvironment(bytes)?.variables.encode() ?? Array(bytes.prefix(BootVariables.blockSize))
        }
    }

    public func writeBlock(_ index: Int, _ bytes: [UInt8]) async throws {
        let path = path(of: index)
        guard let variables = BootVariables.decode(bytes) else {
            throw EffectError(.invalid, "\(path): the block to write does not contain boot variables")
        }
        try await allocate(path)
        try await withDevice(path, for: .writing) { device in
            try await device.write(GrubEnvironment(variables).bytes, at: 0)
        }
    }

    private func path(of index: Int) -> String {
        precondition(index == 0 || index == 1, "there are two blocks")
        return "\(directory)/boot-\(index).env"
    }

    /// Creates the file if it is missing or truncated: GRUB can write only to space that a file already has.
    private func allocate(_ path: String) async throws {
        if try await exists(path), try await withDevice(path, for: .reading, { $0.byteCount }) == Self.size { return }
        try await files.makeDirectory(directory, mode: 0o700)
        try await files.writeDurably(path, [UInt8](repeating: 0, count: GrubEnvironment.size), mode: 0o600)
    }

    /// Whether the file exists. Throws if it is missing and its partition is not mounted: a file created then would
    /// belong to the slot, where neither the boot loader nor the other slot's system would see it.
    private func exists(_ path: String) async throws -> Bool {
        if try await files.exists(path) { return true }
        let mounts = MountTable(String(repairing: try await files.read(mountTable, limit: 4 << 20)))
        guard mounts.isOnSeparateFileSystem(path) else {
            throw EffectError(.notFound, "there is no \(path): is the partition of the boot variables mounted?")
        }
        return false
    }

    private static let size = Int64(GrubEnvironment.size)

    private func withDevice<Value: Sendable>(
        _ path: String, for access: DeviceAccess, _ body: @Sendable (any BlockDevice) async throws -> Value
    ) async throws -> Value {
        let device = try await devices.open(path, for: access)
        let result: Result<Value, any Error>
        do {
            result = .success(try await body(device))
        } catch {
            result = .failure(error)
        }
        await device.close()
        return try result.get()
    }
}
