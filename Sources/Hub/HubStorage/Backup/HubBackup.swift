import ContentStore
public import CorbelAPI
import Digests
public import Effects
import EffectsLinux
import PKI
import ResourceStore

/// Backs up a hub while it serves: its store, its keys, its audit log and its registry, in one file that its recovery
/// key opens. The administrator's kubeconfig is written again at every start.
public struct HubBackup: Sendable {
    /// What a new backup is called.
    public enum Naming: Sendable {
        case fixed(String)
        /// After its time. The hub's oldest backups with such names are then removed, so that this many remain.
        case rotated(keeping: Int)
    }

    /// Whether the registry is left out.
    public var excludesRegistry = false

    private let hub: StorageConfiguration
    private let directory: DataDirectory
    private let report: @Sendable (String) -> Void
    private var files: any FileStore { directory.files }

    /// - Parameter report: A closure that receives a human-readable message for every step.
    public init(
        of hub: StorageConfiguration, files: any FileStore, time: any TimeSource, random: any RandomSource,
        report: @escaping @Sendable (String) -> Void
    ) {
        self.hub = hub
        self.report = report
        directory = DataDirectory(
            path: hub.dataDirectory, files: files, random: random, time: time, givenRecoveryKey: hub.recoveryKey)
    }

    /// Creates a backup. It gets its name only after it has been read back, and its store has been restored.
    ///
    /// - Throws: `notFound` if no hub has served from the data directory, `conflict` if the name is taken.
    public func create(_ naming: Naming, in storage: BackupStorage) async throws -> BackupReport {
        guard try await files.exists(hub.sharesStore ? directory.path + "/pki/ca.pem" : directory.storePath) else {
            throw StatusError(
                .notFound, "\(directory.path) contains no store: no hub has served from it, or it needs --store")
        }
        if case .fixed(let name) = naming { try await storage.requireUnused(name) }
        let (key, now) = (try await directory.recoveryKey(), directory.time.now)
        let certificate = try await directory.digest(of: "pki/server.pem") ?? ""
        return try await directory.withBackupScratch { scratch in
            let manifest = try await prepare(scratch, key: key, at: now)
            let upload = BackupName.upload(certificate: certificate, history: manifest.history)
            do {
                let registry = excludesRegistry ? "" : " and the registry"
                report("writing \(manifest.objects) objects\(registry) to \(storage.root)")
                var found = try await write(upload, to: storage, key: key, scratch: scratch)
                let isPartial = excludesRegistry || found.damagedCount > 0
                var name = BackupName.at(now, history: manifest.history, isPartial: isPartial)
                if case .fixed(let given) = naming { name = given }
                try await storage.commit(upload, as: name)
                found.location = storage.root + name
                await record(now)
                if case .rotated(let count) = naming {
                    try await rotate(storage, after: name, of: found.manifest, keeping: count, key: key)
                }
                return found
            } catch {
                // A cleanup error must not hide `error`.
                try? await storage.removeUpload(upload)
                throw error
            }
        }
    }

    /// Copies the store into the scratch directory, and writes its manifest there.
    private func prepare(_ scratch: String, key: RecoveryKey, at now: Timestamp) async throws -> BackupManifest {
        let archived = try await copyStore(to: scratch)
        var manifest = BackupManifest()
        manifest.version = BackupManifest.currentVersion
        manifest.corbel = hub.version
        manifest.time = now
        manifest.revision = archived.revision.rawValue
        manifest.objects = archived.objects
        manifest.hub = try await directory.digest(of: "pki/hosts.pem") ?? ""
        let record = try await StoreArchive().value(of: BackupRecord.key, in: "\(scratch)/\(BackupManifest.store)")
        manifest.history = BackupRecord(encrypted: record, with: key).history
        manifest.host = hub.ownHost
        manifest.excludesRegistry = excludesRegistry
        try await files.writeDurably("\(scratch)/\(BackupManifest.name)", manifest.json.encoded, mode: 0o600)
        return manifest
    }

    private func write(
        _ upload: String, to storage: BackupStorage, key: RecoveryKey, scratch: String
    ) async throws -> BackupReport {
        let content = try BackupWriter.stream(of: try await parts(scratch: scratch), key: key)
        let stored = try await storage.upload(content, as: upload)
        try await files.remove(scratch)
        report("reading the backup back")
        let restore = HubRestore(key: key, files: files, time: directory.time, random: directory.random) { _ in }
        let reader = try await BackupReader(stored, at: "the new backup", key: key)
        return try await restore.unpack(reader, into: scratch, purpose: .storeCheck)
    }

    private func parts(scratch: String) async throws -> [BackupWriter.Part] {
        var parts: [BackupWriter.Part] = []
        for (name, root) in [
            (BackupManifest.name, scratch), (BackupManifest.store, scratch), ("VERSION", directory.path),
        ] {
            parts.append(
                .file(name, size: try await files.entry(at: "\(root)/\(name)")?.size ?? 0, in: root, files: files))
        }
        parts.append(.tree("pki", in: directory.path, files: files) { $0 != RecoveryKey.path })
        // The head comes first, because it must not name a line that the copies of the logs lack.
        parts.append(.tree("audit", in: directory.path, files: files) { !$0.hasSuffix(".log") })
        parts.append(.tree("audit", in: directory.path, files: files) { $0.hasSuffix(".log") })
        guard !excludesRegistry else { return parts }
        let bucket = try await hub.bucket?.open(files: files, time: directory.time)
        func registry(_ name: String, where isIncluded: @escaping @Sendable (String) -> Bool) -> BackupWriter.Part {
            if let bucket { return .tree(name, in: bucket, where: isIncluded) }
            return .tree("registry/" + name, in: directory.path, files: files, where: isIncluded)
        }
        // Whatever is referred to is listed later than what refers to it: the store, tags, manifests, blobs.
        parts.append(registry("repositories") { $0.contains("/_tags/") })
        parts.append(registry("repositories") { !$0.contains("/_tags/") })
        return parts + [registry("blobs") { _ in true }]
    }

    private func copyStore(to scratch: String) async throws -> ArchivedStore {
        let (path, export) = ("\(scratch)/\(BackupManifest.store)", scratch + "/export")
        if let etcd = hub.etcd {
            try await SharedStoreExport(etcd: etcd, time: directory.time).write(
                to: export, for: directory.path, files: files)
        }
        let source = hub.sharesStore ? export : directory.path
        let size = try await files.entry(at: "\(source)/\(BackupManifest.store)")?.size ?? 0
        // The restore that checks the backup has two copies.
        try await files.requireRoom(for: 2 * Int64(size), in: scratch)
        try await StoreArchive().copyStore(of: source, to: path)
        return try await StoreArchive().check(path)
    }

    private func record(_ time: Timestamp) async {
        do {
            try await directory.recordBackup(at: time)
        } catch {
            report("the backup is complete, but the hub's metrics cannot show it: \(error)")
        }
    }

    /// Renamed, damaged and unreadable backups are neither counted nor removed, nor are those of other hubs. A restored
    /// hub counts as another one, because the original may still be running.
    private func rotate(
        _ storage: BackupStorage, after latest: String, of own: BackupManifest, keeping count: Int, key: RecoveryKey
    ) async throws {
        var others: [String] = []
        for name in try await storage.names() where name.hasPrefix(BackupName.prefix) && name != latest {
            do {
                let found = try await BackupReader(name, in: storage, key: key).manifest
                guard let time = found.time, found.hub == own.hub, found.history == own.history else { continue }
                if BackupName.matches(name, time, history: own.history) { others.append(name) }
            } catch {
                report("skipped \(error)")
            }
        }
        for name in BackupName.surplus(of: others, after: latest, keeping: count) {
            try await storage.remove(name)
            report("removed \(storage.root)\(name)")
        }
    }
}

extension DataDirectory {
    static let lastBackupName = "last-backup"

    /// Returns the time of the last successful backup of this directory; `nil` if there was none.
    public func lastBackup() async throws -> Timestamp? {
        do {
            let text = String(repairing: try await files.read("\(path)/\(Self.lastBackupName)", limit: 64))
            return Timestamp(rfc3339: text.filter { !$0.isWhitespace })
        } catch let error as EffectError where error.code == .notFound {
            return nil
        }
    }

    /// Records a backup for the hub's metrics. Everybody may read the file, because the hub may run as another user.
    public func recordBackup(at time: Timestamp?) async throws {
        guard let time else { return try await files.remove("\(path)/\(Self.lastBackupName)") }
        try await files.writeDurably("\(path)/\(Self.lastBackupName)", Array("\(time.rfc3339)\n".utf8), mode: 0o644)
    }

    /// Returns the SHA-256 digest of a small file; `nil` if it is missing.
    func digest(of name: String) async throws -> String? {
        guard try await files.exists("\(path)/\(name)") else { return nil }
        return SHA256Digest.hexadecimal(of: try await files.read("\(path)/\(name)", limit: 64 << 10))
    }

    /// Lends an empty directory to one process at a time. It is here because it gets what must not reach the backups'
    /// disk unencrypted.
    public func withBackupScratch(_ body: @Sendable (String) async throws -> BackupReport) async throws -> BackupReport
    {
        let root = path + "/backup-scratch"
        try await files.makeDirectory(root, mode: 0o700)
        return try await FileLock(directory: root).hold {
            try await files.removing(root) {
                try await files.remove(root + "/files")
                try await files.makeDirectory(root + "/files", mode: 0o700)
                return try await body(root + "/files")
            }
        }
    }
}

extension FileStore {
    /// Removes a directory once `body` has returned or thrown.
    func removing(_ path: String, after body: () async throws -> BackupReport) async throws -> BackupReport {
        do {
            let report = try await body()
            try await remove(path)
            return report
        } catch {
            // A cleanup error must not hide `error`.
            try? await remove(path)
            throw error
        }
    }
}
