import FoundationEssentials

/// What is on a disk, as far as an installer has to know.
public enum DiskState: Sendable, Hashable {
    case empty
    /// An installation has begun, and has not been committed.
    case unfinished
    /// The disk of a Corbel host.
    case installed
    /// The disk of a Corbel host that a user wants installed again.
    case replaceable
    /// Anything else, which may be somebody's data.
    case used

    /// How many first bytes of a disk have to be zeros for it to be empty. Encrypted data has no signature.
    public static let inspectedBytes = 16 << 20

    /// The first sector of an ``unfinished`` disk.
    static let unfinishedMarker = Array("Corbel: this installation is not finished\n".utf8)
        .padded(to: DiskLayout.sectorSize)

    /// - Parameters:
    ///   - start: The first ``inspectedBytes`` of the disk.
    ///   - hasSignature: Whether `blkid` has found anything, such as the metadata of a RAID at the end of the disk.
    ///   - installationID: See ``DiskContent/installationID``.
    public init(start: [UInt8], hasSignature: Bool, installationID: String? = nil) {
        if start.starts(with: Self.unfinishedMarker) {
            self = .unfinished
        } else if PartitionTable.hasDataPartition(start) {
            self = installationID.map { PartitionTable.has(bootID: $0, start) } ?? true ? .installed : .replaceable
        } else {
            self = !hasSignature && Data(start) == Data(count: start.count) ? .empty : .used
        }
    }
}
