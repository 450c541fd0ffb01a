import Effects

/// The GUID partition table of a ``DiskLayout`` (UEFI specification 2.10, chapter 5).
///
/// Firmware, GRUB and Linux all ignore such a table unless the first sector of the disk is a protective MBR.
/// ``DiskWriter`` relies on that, and so cannot leave the table to `sfdisk`, which writes both at once.
struct PartitionTable: Sendable {
    static let dataName = "CORBEL_DATA"
    /// The last two bytes of an MBR.
    static let bootSignature: [UInt8] = [0x55, 0xAA]

    private static let entrySize = 128
    private static let tableSize = 16 << 10
    private static let efiType = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b"
    private static let linuxType = "0fc63daf-8483-4772-8e79-3d69d8477de4"
    private static let biosBootType = "21686148-6449-6e6f-744e-656564454649"

    private let sector: Int64
    private let lastSector: Int64
    private let diskID: [UInt8]
    private let entries: [UInt8]

    /// - Parameter bootID: The UUID of the boot partition; by default a random one.
    init(_ layout: DiskLayout, bootID: String? = nil, random: any RandomSource) {
        let sector = Int64(layout.sectorSize)
        // GRUB's script knows the partitions by their numbers. The one for a BIOS is last, though first on the disk.
        let partitions = [
            ("CORBEL_BOOT", Self.efiType, DiskLayout.boot), ("CORBEL_A", Self.linuxType, layout.slotA),
            ("CORBEL_B", Self.linuxType, layout.slotB), (Self.dataName, Self.linuxType, layout.data),
            ("", Self.biosBootType, DiskLayout.biosLoader),
        ]
        let entries = partitions.flatMap { name, type, range -> [UInt8] in
            let (first, last) = (range.lowerBound / sector, range.upperBound / sector - 1)
            let fields: [[UInt8]] = [
                Self.guid(type), Self.guid((type == Self.efiType ? bootID : nil) ?? random.uuid()),
                first.littleEndianBytes, last.littleEndianBytes,
                UInt64.zero.littleEndianBytes, Self.encoded(name: name),
            ]
            return Array(fields.joined()).padded(to: Self.entrySize)
        }
        self.entries = entries.padded(to: Self.tableSize)
        self.sector = sector
        lastSector = layout.diskSize / sector - 1
        diskID = Self.guid(random.uuid())
    }

    private var entrySectors: Int64 { Int64(Self.tableSize) / sector }

    /// The two copies of the table, each with its offset on the disk.
    var copies: [(offset: Int64, bytes: [UInt8])] {
        let backup = lastSector - entrySectors
        return [
            (backup * sector, entries + header(at: lastSector, other: 1, entriesAt: backup)),
            (sector, header(at: 1, other: lastSector, entriesAt: 2) + entries),
        ]
    }

    /// Returns the first sector of the disk.
    ///
    /// - Parameter code: The up to 440 bytes that a BIOS runs.
    func protectiveMBR(code: [UInt8]) -> [UInt8] {
        // One partition of the type EE, from the second sector to the end of the disk.
        let entry: [UInt8] = [0, 0, 2, 0, 0xEE, 0xFF, 0xFF, 0xFF, 1, 0, 0, 0]
        let start = code.padded(to: 446) + entry + UInt32(clamping: lastSector).littleEndianBytes
        return start.padded(to: 510) + Self.bootSignature
    }

    /// Whether the first bytes of a disk have a table with a data partition.
    static func hasDataPartition(_ start: [UInt8]) -> Bool {
        start.dropFirst(510).starts(with: bootSignature)
            && [DiskLayout.sectorSize, DiskLayout.largeSectorSize].contains { sector in
                start.dropFirst(sector).starts(with: "EFI PART".utf8)
                    && start.dropFirst(2 * sector + 3 * entrySize + 56).starts(with: encoded(name: dataName + "\0"))
            }
    }

    /// Whether the first bytes of a host's disk give its boot partition this UUID.
    static func has(bootID: String, _ start: [UInt8]) -> Bool {
        [DiskLayout.sectorSize, DiskLayout.largeSectorSize].contains {
            start.dropFirst(2 * $0 + 16).starts(with: guid(bootID))
        }
    }

    private func header(at own: Int64, other: Int64, entriesAt: Int64) -> [UInt8] {
        let usable = (DiskLayout.biosLoader.lowerBound / sector, lastSector - entrySectors - 1)
        let (revision, size): (UInt32, UInt32) = (0x1_0000, 92)
        let fields: [[UInt8]] = [
            Array("EFI PART".utf8), revision.littleEndianBytes, size.littleEndianBytes, UInt64.zero.littleEndianBytes,
            own.littleEndianBytes, other.littleEndianBytes, usable.0.littleEndianBytes, usable.1.littleEndianBytes,
            diskID, entriesAt.littleEndianBytes, UInt32(entries.count / Self.entrySize).littleEndianBytes,
            UInt32(Self.entrySize).littleEndianBytes, Self.crc32(entries).littleEndianBytes,
        ]
        var header = Array(fields.joined())
        header.replaceSubrange(16..<20, with: Self.crc32(header).littleEndianBytes)
        return header.padded(to: Int(sector))
    }

    private static func encoded(name: String) -> [UInt8] { name.utf16.flatMap(\.littleEndianBytes) }

    /// Returns the bytes of a UUID, whose first three groups are stored in little-endian order.
    private static func guid(_ text: String) -> [UInt8] {
        text.split(separator: "-").enumerated().flatMap { index, group -> [UInt8] in
            let bytes = Array((UInt64(group, radix: 16) ?? 0).littleEndianBytes.prefix(group.count / 2))
            return index < 3 ? bytes : bytes.reversed()
        }
    }

    /// CRC-32 as in IEEE 802.3.
    private static func crc32(_ bytes: [UInt8]) -> UInt32 {
        var remainder = UInt32.max
        for byte in bytes {
            remainder ^= UInt32(byte)
            for _ in 0..<8 { remainder = remainder & 1 == 1 ? (remainder >> 1) ^ 0xEDB8_8320 : remainder >> 1 }
        }
        return ~remainder
    }
}
