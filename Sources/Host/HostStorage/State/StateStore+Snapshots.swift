import Disruption
import Effects

/// Snapshots of the datastore. They share a disk with its data, so only a few are kept, and they leave a reserve free.
extension StateStore {
    private var snapshotDirectory: String { path(of: .snapshots) }

    /// Returns the path of the snapshot with the given name; `nil` if there is none.
    public func snapshot(named name: String) async throws -> String? {
        guard try await files.exists(snapshotDirectory) else { return nil }
        let name = Self.fileName(name)
        let present = try await files.list(snapshotDirectory).map(\.name)
        return present.first { $0 == "\(Self.number(of: $0))-\(name).db" }.map { "\(snapshotDirectory)/\($0)" }
    }

    /// Makes room for a snapshot and returns its path. Of the earlier snapshots, only the newest is kept.
    ///
    /// - Parameters:
    ///   - name: A snapshot that an earlier attempt has saved under this name is removed.
    ///   - size: The largest size that the snapshot may have, in bytes.
    ///   - first: The path of another snapshot to keep.
    /// - Throws: ``EffectError`` (`noSpace`) if the snapshot would not leave the reserve free.
    public func preparePath(
        forSnapshot name: String, of size: Int64, keeping first: String? = nil
    ) async throws -> String {
        try await files.makeDirectory(snapshotDirectory, mode: 0o700)
        let name = Self.fileName(name)
        let present = try await files.list(snapshotDirectory).map(\.name)
        let newest = present.filter { $0.hasSuffix(".db") && $0 != "\(Self.number(of: $0))-\(name).db" }
            .max { Self.number(of: $0) < Self.number(of: $1) }
        for path in present.filter({ $0 != newest }).map({ snapshotDirectory + "/" + $0 }) where path != first {
            try await files.remove(path)
        }
        try await requireRoom(forSnapshotOf: size)
        return "\(snapshotDirectory)/\((newest.map(Self.number) ?? 0) + 1)-\(name).db"
    }

    /// Throws ``EffectError`` (`noSpace`) if a file of `size` bytes would not leave the reserve free.
    public func requireRoom(forSnapshotOf size: Int64) async throws {
        let free = try await files.freeBytes(at: directory)
        guard size <= free - DiskBudget.reserve else {
            throw EffectError(
                .noSpace,
                "a snapshot needs \(size) bytes and \(DiskBudget.reserve) must stay free, but the disk has \(free)")
        }
    }

    private static func fileName(_ name: String) -> String { name.filter { $0.isLetter || $0.isNumber || $0 == "-" } }

    /// Returns the number of a snapshot, 0 if it has none. Snapshots are numbered because a clock may jump.
    private static func number(of file: String) -> Int { Int(file.prefix { $0 != "-" }) ?? 0 }
}
