import CorbelAPI
import Effects
import HostStateMachine

/// The first bytes of a host's disk without the partition table: GRUB for a BIOS, and the used part of the EFI system
/// partition. They are the same on every host, so the installer needs neither GRUB's tools nor those for FAT.
public struct BootArea: Sendable {
    /// How many bytes of the EFI system partition the area has. The rest are free clusters.
    public static let fileSystemPrefix = 4 << 20

    private static let codeSize = 440

    public let bytes: [UInt8]

    /// The files in the directory `corbel` of the EFI system partition that GRUB's script reads, by their names: two
    /// copies of the boot variables with a good slot A, and the machine's kernel arguments.
    public static var environmentFiles: [String: [UInt8]] {
        var files = ["machine.env": machineEnvironment(kernelArguments: "")]
        var variables = BootVariables(committed: .a)
        // Boots are counted only once an agent has run that restores the tries.
        variables.a.triesLeft = 0
        for copy in 0..<2 {
            variables.sequence = UInt64(copy + 1)
            files["boot-\(copy).env"] = GrubEnvironment(variables).bytes
        }
        return files
    }

    init(bytes: [UInt8]) { self.bytes = bytes }

    /// Creates the area of a machine without a BIOS.
    public init(fileSystem: [UInt8]) { bytes = [UInt8].zeros(Int(DiskLayout.boot.lowerBound)) + fileSystem }

    /// Does what `grub-install` does, but that needs a device and its partitions.
    ///
    /// - Parameters:
    ///   - firstSector: GRUB's `boot.img`.
    ///   - core: The output of `grub-mkimage` for a BIOS.
    ///   - fileSystem: The first ``fileSystemPrefix`` bytes of the EFI system partition, with ``environmentFiles``.
    /// - Throws: `tooLarge` if `core` does not fit into its partition.
    public init(firstSector: [UInt8], core: [UInt8], fileSystem: [UInt8]) throws {
        let place = DiskLayout.biosLoader
        let start = place.lowerBound / Int64(DiskLayout.sectorSize)
        let sectors = (core.count + DiskLayout.sectorSize - 1) / DiskLayout.sectorSize
        guard firstSector.count == DiskLayout.sectorSize, sectors > 1, core.count <= place.count else {
            throw EffectError(.tooLarge, "GRUB for a BIOS does not fit before the first partition")
        }
        var (code, core) = (Array(firstSector.prefix(Self.codeSize)), core)
        code.replaceSubrange(0x5C..<0x64, with: start.littleEndianBytes)
        // This removes a workaround: every BIOS reports which disk it boots from.
        code.replaceSubrange(0x66..<0x68, with: [0x90, 0x90])
        // The core's first sector loads the others from this list.
        core.replaceSubrange(500..<510, with: (start + 1).littleEndianBytes + UInt16(sectors - 1).littleEndianBytes)
        bytes = code.padded(to: Int(place.lowerBound)) + core.padded(to: place.count) + fileSystem
    }

    /// The part of the first sector that a BIOS runs.
    var code: [UInt8] { Array(bytes.prefix(Self.codeSize)) }

    /// Returns the area with the settings of one machine in `machine.env`. The file fills one cluster, which
    /// is found by its content.
    func setting(kernelArguments: String, isMirrored: Bool) throws -> BootArea {
        let empty = Self.machineEnvironment(kernelArguments: "")
        let sectors = stride(from: Int(DiskLayout.boot.lowerBound), to: bytes.count, by: DiskLayout.sectorSize)
        guard let start = sectors.first(where: { bytes[$0...].starts(with: empty) }) else {
            throw EffectError(.corrupt, "the boot partition lacks machine.env")
        }
        var result = bytes
        let block = Self.machineEnvironment(kernelArguments: kernelArguments, isMirrored: isMirrored)
        result.replaceSubrange(start..<start + block.count, with: block)
        return BootArea(bytes: result)
    }

    private static func machineEnvironment(kernelArguments: String, isMirrored: Bool = false) -> [UInt8] {
        GrubEnvironment.block(["machine_arguments=\(kernelArguments)"] + (isMirrored ? ["is_mirrored=yes"] : []))
    }
}
