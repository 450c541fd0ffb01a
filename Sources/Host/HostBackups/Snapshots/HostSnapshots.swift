import ContentStore
import CorbelAPI
import Effects
public import HostStorage
import OCI
import PKI
import Snapshots

/// The archives of the EtcdSnapshots that this host has taken. They stay when the host is reset.
///
///     archives/NAME.tar.gz.age   the archive
///     archives/NAME.json      its EtcdSnapshot, written last, so that the host can copy it while Kubernetes is down
///     archives/NAME.key       the key of that one file, for the restore drill; only of the newest archive
///     snapshot-destination    the ``SnapshotDestination``
public struct HostSnapshots: Sendable {
    /// The number of archives that a host keeps. They share a disk with the datastore.
    static let limit = 2
    /// The number of further archives that have no other copy, and that a newer one does not replace.
    private static let lastCopyLimit = 8

    let directory: String
    private let record: StateStore

    public init(_ record: StateStore) {
        directory = record.path(of: .archives)
        self.record = record
    }

    var files: any FileStore { record.files }

    public func archivePath(of name: String) -> String { "\(directory)/\(name).tar.gz.age" }
    private func recordPath(of name: String) -> String { "\(directory)/\(name).json" }
    private func keyPath(of name: String) -> String { "\(directory)/\(name).key" }

    /// Returns the snapshots whose archives are complete, the newest first. A damaged record counts as missing.
    func list() async throws -> [EtcdSnapshot] {
        guard try await files.exists(directory) else { return [] }
        var snapshots: [EtcdSnapshot] = []
        for entry in try await files.list(directory) where entry.name.hasSuffix(".json") {
            let json = try? JSONValue(parsing: try await files.read("\(directory)/\(entry.name)", limit: 1 << 20))
            if let json { snapshots.append(EtcdSnapshot(json: json)) }
        }
        return snapshots.sorted { $0.time > $1.time }
    }

    /// Returns the key that opens the archive of a snapshot; `nil` unless it is the last that this host has taken.
    func key(of name: String) async throws -> AgeKey? {
        guard try await files.exists(keyPath(of: name)) else { return nil }
        return .fileKey(try await files.read(keyPath(of: name), limit: 64))
    }

    /// Writes the archive of a snapshot, and returns the snapshot with its digest and size.
    ///
    /// - Throws: ``EffectError`` (`noSpace`) if the archive would not leave the reserve free.
    func add(
        _ snapshot: EtcdSnapshot, of cluster: SavedCluster, database: String, credentials: [String: [UInt8]],
        for recipient: AgeRecipient
    ) async throws -> EtcdSnapshot {
        try await files.makeDirectory(directory, mode: 0o700)
        let others = try await list().filter { $0.name != snapshot.name }
        let lastCopies = others.filter {
            $0.phase != .stored && ($0.trigger == .request || $0.siteID != snapshot.siteID)
        }
        guard lastCopies.count < Self.lastCopyLimit || snapshot.trigger != .request else {
            throw EffectError(.noSpace, "the host has \(lastCopies.count) archives that it has to copy first")
        }
        try await keep(only: (others.prefix(Self.limit - 1) + lastCopies).map(\.name))
        try await record.requireRoom(forSnapshotOf: Int64(try await files.entry(at: database)?.size ?? 0))
        let path = archivePath(of: snapshot.name)
        let key = try await SnapshotArchive(files: files).write(
            snapshot, of: cluster, database: database, credentials: credentials, to: path, for: recipient)
        let blob = try await Descriptor.describing(files.stream(path), as: .bytes)
        var taken = snapshot
        taken.phase = .taken
        taken.path = path
        taken.bytes = blob.size
        taken.digest = blob.digest.description
        taken.recipient = recipient.description
        try await removeKeys()
        try await files.writeDurably(keyPath(of: snapshot.name), key, mode: 0o600)
        try await save(taken)
        return taken
    }

    /// Replaces the record of a snapshot, unless its archive has been removed.
    func update(_ snapshot: EtcdSnapshot) async throws {
        let present = try await list().first { $0.digest == snapshot.digest }
        if let present, present != snapshot { try await save(snapshot) }
    }

    private func save(_ snapshot: EtcdSnapshot) async throws {
        try await files.writeDurably(recordPath(of: snapshot.name), snapshot.json.encoded, mode: 0o600)
    }

    /// Removes all files but those of these snapshots. Records go first, so that none outlives its archive.
    func keep(only names: [String]) async throws {
        let kept = Set(names.flatMap { [archivePath(of: $0), recordPath(of: $0), keyPath(of: $0)] })
        let others = try await paths().filter { !kept.contains($0) }
        for path in others.filter({ $0.hasSuffix(".json") }) + others { try await files.remove(path) }
    }

    /// Returns `nil` if none is saved, or its file is damaged.
    func destination() async throws -> SnapshotDestination? { try? await record.read(SnapshotDestination.self) }

    func save(_ destination: SnapshotDestination) async throws {
        guard try await self.destination() != destination else { return }
        try await record.write(destination)
    }

    /// Removes what would open an archive or a bucket.
    func removeSecrets() async throws {
        try await removeKeys()
        if try await files.exists(record.path(of: .snapshotDestination)) {
            try await record.remove(.snapshotDestination)
        }
    }

    private func removeKeys() async throws {
        for path in try await paths() where path.hasSuffix(".key") { try await files.remove(path) }
    }

    private func paths() async throws -> [String] {
        guard try await files.exists(directory) else { return [] }
        return try await files.list(directory).map { "\(directory)/\($0.name)" }
    }
}
