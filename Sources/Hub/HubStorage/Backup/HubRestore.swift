public import CorbelAPI
public import Effects
import EffectsLinux
public import PKI
import Registry
import ResourceStore

/// Restores a backup into a data directory that has no store.
///
///     restoring/             the store, while it starts a new history and its clusters are marked
///     pki/ registry/ VERSION as they were backed up
///     audit/                 likewise, unless the directory still has its own, which is newer
///     store.sqlite.restored  the finished store; `restoring` is removed then
///     store.sqlite           by a single rename, which completes the restore
///
/// An interrupted restore can be run again. Until then, a hub refuses to start from the directory.
public struct HubRestore: Sendable {
    static let staging = "restoring"
    static let finished = BackupManifest.store + ".restored"

    enum Purpose {
        case serving
        /// Nothing has to survive a power cut.
        case verification
        /// Neither are the registry's files written, which would take as much room as the backup.
        case storeCheck
    }

    /// Whether to leave out the cluster that a local hub has run on, with its hosts, since new ones replace them.
    public var discardsOwnCluster = false
    /// EdgeHosts that were revoked after the backup, and have to be revoked from the first start on.
    public var revokedHosts: [ObjectKey] = []

    private let key: RecoveryKey
    private let files: any FileStore
    private let store = StoreArchive()
    private let time: any TimeSource
    private let random: any RandomSource
    private let report: @Sendable (String) -> Void

    /// - Parameter report: A closure that receives a human-readable message for every step.
    public init(
        key: RecoveryKey, files: any FileStore, time: any TimeSource, random: any RandomSource,
        report: @escaping @Sendable (String) -> Void
    ) {
        self.key = key
        self.files = files
        self.time = time
        self.random = random
        self.report = report
    }

    /// Keeps a hub from starting in a new data directory until a restore succeeds. A hub's directory stays as it is.
    public static func reserve(_ dataDirectory: String, files: any FileStore) async throws {
        for name in [BackupManifest.store, "pki/server.pem"] where try await files.exists("\(dataDirectory)/\(name)") {
            return
        }
        try await files.makeDirectory(dataDirectory, mode: 0o700)
        try await files.makeDirectory("\(dataDirectory)/\(staging)", mode: 0o700)
    }

    /// Restores a backup.
    ///
    /// - Parameter dataDirectory: The directory to restore into. It is created if it is missing, and locked meanwhile.
    /// - Throws: `conflict` if the directory has a store, or the keys of another hub; `invalid` for a damaged backup or
    ///   a wrong key. Nothing has been written then. `notFound` if the backup lacks one of ``revokedHosts``.
    public func restore(
        _ name: String, in storage: BackupStorage, to dataDirectory: String
    ) async throws -> BackupReport {
        try await files.makeDirectory(dataDirectory, mode: 0o700)
        return try await FileLock(directory: dataDirectory).hold {
            try await requireNoStore(in: dataDirectory)
            var reader = try await BackupReader(name, in: storage, key: key)
            try await requireSameHub(as: reader.manifest, in: dataDirectory)
            let found = try await reader.unpack(to: files) { _ in nil }
            report("the backup is complete; restoring \(found.files) files")
            return try await unpack(BackupReader(name, in: storage, key: key), into: dataDirectory, purpose: .serving)
        }
    }

    /// Restores a backup into a new directory in `parent`, and removes that again.
    ///
    /// - Throws: What a restore would; `conflict` if `parent` has no room for the backup.
    public func verify(_ name: String, in storage: BackupStorage, below parent: String) async throws -> BackupReport {
        let scratch = "\(parent)/corbel-verify-\(random.uuid())"
        let reader = try await BackupReader(name, in: storage, key: key)
        try await files.requireRoom(for: try await storage.size(of: name) ?? 0, in: parent)
        report("restoring into \(scratch)")
        return try await files.removing(scratch) {
            try await files.makeDirectory(scratch, mode: 0o700)
            return try await unpack(reader, into: scratch, purpose: .verification)
        }
    }

    func unpack(_ reader: BackupReader, into path: String, purpose: Purpose) async throws -> BackupReport {
        let staging = "\(path)/\(Self.staging)"
        try await files.remove(staging)
        try await files.remove(path + "/restored-audit")
        try await files.makeDirectory(staging, mode: 0o700)
        var reader = reader
        var found = try await reader.unpack(to: files) { name in
            if name == BackupManifest.store { return "\(staging)/\(name)" }
            if name.hasPrefix("audit/") { return purpose == .serving ? "\(path)/restored-\(name)" : nil }
            return purpose == .storeCheck && name.hasPrefix("registry/") ? nil : "\(path)/\(name)"
        }
        let archived = try await store.check("\(staging)/\(BackupManifest.store)")
        guard archived.revision.rawValue == found.manifest.revision, archived.objects == found.manifest.objects else {
            throw StatusError(.invalid, "\(found.location): its store is not the one that its manifest describes")
        }
        // A hub takes these steps when it starts.
        try await directory(path).prepare()
        let migration = DataMigration(
            of: StorageConfiguration(dataDirectory: path, version: CorbelVersion.current), in: directory(path),
            report: report)
        try await store.resetHistory(storeOf: staging) {
            if purpose != .storeCheck { try await migration.check($0) }
            _ = try await ServingKeys(in: directory(path), store: EncryptedStore($0, key: key))
            try await prepare(EncryptedStore($0, key: key), &found)
            if purpose == .serving { try await separateBackups(of: EncryptedStore($0, key: key)) }
        }
        if purpose == .serving {
            try await directory(path).save(key)
            // Flushing a million files one by one would take hours.
            let flush = try await SubprocessRunner().run(
                Command("sync", ["--file-system", path], timeout: .seconds(14_400)))
            guard flush.isSuccess else { throw EffectError(.ioError, "cannot flush \(path): \(flush.failureReason)") }
            try await adoptAuditLog(in: path)
        }
        try await finish(path)
        return found
    }

    private func adoptAuditLog(in path: String) async throws {
        let restored = path + "/restored-audit"
        guard try await files.exists(restored), try await !files.exists(path + "/audit") else {
            return try await files.remove(restored)
        }
        try await files.rename(restored, to: path + "/audit")
    }

    /// Gives the restore an ID, so that this hub and the original never remove each other's backups.
    private func separateBackups(of store: EncryptedStore) async throws {
        let history = "\(random.uuid())"
        try await BackupRecord.change(in: store) { $0.history = history }
        report("the restored hub will remove only the backups that it makes itself")
    }

    private func finish(_ dataDirectory: String) async throws {
        let finished = "\(dataDirectory)/\(Self.finished)"
        try await files.writeDurably(finished, [], mode: 0o600)
        try await store.copyStore(of: "\(dataDirectory)/\(Self.staging)", to: finished)
        try await files.synchronize(finished)
        try await files.remove("\(dataDirectory)/\(Self.staging)")
        try await files.rename(finished, to: "\(dataDirectory)/\(BackupManifest.store)")
    }

    /// Rejects a directory that has a store. SQLite would replay a leftover write-ahead log into the new database.
    private func requireNoStore(in dataDirectory: String) async throws {
        for name in [BackupManifest.store, BackupManifest.store + "-wal"] {
            let path = "\(dataDirectory)/\(name)"
            guard let size = try await files.entry(at: path)?.size, size > 0 else { continue }
            throw StatusError(
                .conflict,
                "\(dataDirectory) contains a store: restore into a new directory, or move \(BackupManifest.store) and "
                    + "\(BackupManifest.store)-wal out of it first")
        }
        try await files.remove("\(dataDirectory)/\(BackupManifest.store)-shm")
    }

    private func requireSameHub(as manifest: BackupManifest, in path: String) async throws {
        let ca = try await directory(path).digest(of: "pki/hosts.pem") ?? manifest.hub
        let present = try await directory(path).findRecoveryKey() ?? key
        guard ca != manifest.hub || present.id != key.id else { return }
        throw StatusError(
            .conflict, "\(path)/pki belongs to another hub: restore into a new directory, or move it out first")
    }

    /// Revokes hosts, and marks the objects of which sites may have newer versions, before any controller runs.
    private func prepare(_ store: EncryptedStore, _ found: inout BackupReport) async throws {
        var objects = try await RestoredObjects(in: store) { found.addDamaged($0.text) }
        if !found.manifest.excludesRegistry {
            // Otherwise a backup of a registry that is not mounted would count as complete, and displace the others.
            let needed = objects.neededBlobs.union(try await ReplicatedStorage.blobPaths(in: store))
            for path in needed.sorted() where !found.blobs.contains(path.hashValue) {
                found.addDamaged("registry/" + path)
            }
        }
        for host in revokedHosts {
            try await objects.revoke(host)
            report("\(host.namespace)/\(host.name) is revoked")
        }
        if discardsOwnCluster, let host = found.manifest.host {
            found.formerCluster = try await objects.discardCluster(of: host)
        }
        let clusters = try await objects.mark(backedUpAt: found.manifest.time ?? time.now, now: time.now)
        report("clusters that will wait for a report from their site: \(clusters)")
    }

    private func directory(_ path: String) -> DataDirectory {
        DataDirectory(path: path, files: files, random: random, time: time)
    }
}

extension DataDirectory {
    /// Rejects a directory in which a restore was interrupted.
    func requireNoUnfinishedRestore() async throws {
        for name in [HubRestore.staging, HubRestore.finished] where try await files.exists("\(path)/\(name)") {
            throw StatusError(
                .invalid,
                "a restore into \(path) failed or was interrupted: run `corbel backup restore` again, "
                    + "or remove \(path) to start over")
        }
    }
}
