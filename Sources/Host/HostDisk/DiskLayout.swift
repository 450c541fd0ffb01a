import Effects

/// Where the partitions of a host's disk are (`docs/explanation/hosts.md`). All ranges are in bytes.
public struct DiskLayout: Sendable, Hashable {
    /// The size of a logical sector on most disks, and on all that a BIOS starts.
    public static let sectorSize = 512
    /// The size of a logical sector on a "4Kn" disk.
    public static let largeSectorSize = 4096
    static let mebibyte: Int64 = 1 << 20

    /// The part of GRUB that a BIOS cannot load with the first sector.
    public static let biosLoader: Range<Int64> = (32 << 10)..<mebibyte
    /// The EFI system partition: large enough for FAT32 with clusters of 4096 bytes, so that no two files share a
    /// sector on any disk.
    public static let boot: Range<Int64> = mebibyte..<(273 * mebibyte)

    public let diskSize: Int64
    /// The size of this disk's logical sectors.
    public let sectorSize: Int
    public let slotA: Range<Int64>
    public let slotB: Range<Int64>
    public let data: Range<Int64>
    /// Whether the host encrypts its data partition when it first boots.
    public let encryptsData: Bool

    /// Where the file system with a new host's data is. Only the host has the key of an encrypted partition, so its
    /// data waits in slot B, before the labels.
    public var firstData: Range<Int64> { encryptsData ? slotB.lowerBound..<(slotB.upperBound - Self.mebibyte) : data }

    /// Returns the size of the smallest disk for slots of this size. Images are downloaded to the data partition before
    /// they are written to a slot, and the agent leaves a GiB free.
    public static func minimumDiskSize(slotSize: Int64) -> Int64 { boot.upperBound + 3 * slotSize + 1281 * mebibyte }

    /// - Parameter slotSize: A multiple of 1 MiB.
    /// - Throws: `noSpace` if the image does not fit into a slot, or the slots do not fit onto the disk.
    public init(
        diskSize: Int64, sectorSize: Int = Self.sectorSize, slotSize: Int64, imageSize: Int64,
        encryptsData: Bool = false
    ) throws {
        try Self.check(slotSize: slotSize, imageSize: imageSize)
        let least = Self.minimumDiskSize(slotSize: slotSize)
        guard diskSize >= least else {
            throw EffectError(
                .noSpace,
                "the disk has \(diskSize >> 20) MiB, but two slots of \(slotSize >> 20) MiB and the data need "
                    + "\(least >> 20): use a larger disk, or a smaller install.system.size")
        }
        self.diskSize = diskSize
        self.sectorSize = sectorSize
        self.encryptsData = encryptsData
        slotA = Self.boot.upperBound..<(Self.boot.upperBound + slotSize)
        slotB = slotA.upperBound..<(slotA.upperBound + slotSize)
        // The last MiB is left to the copy of the partition table.
        data = slotB.upperBound..<((diskSize / Self.mebibyte - 1) * Self.mebibyte)
    }

    /// Throws `noSpace` if an image and its labels do not fit into a slot.
    public static func check(slotSize: Int64, imageSize: Int64) throws {
        let needed = imageSize + Int64(2 * SlotLabel.blockSize)
        guard needed > slotSize else { return }
        throw EffectError(
            .noSpace,
            "install.system.size is \(slotSize >> 20) MiB, but the OS image needs \(needed / mebibyte + 1), and later "
                + "systems may need more")
    }
}
