public import CorbelAPI
public import Effects
import ResourceStore
import Revisions

/// Backs up the data directory of a hub while it serves: the store, the CA with its keys, and the registry.
/// The audit log is left out, and the administrator's kubeconfig is written again at every start.
public struct HubBackup: Sendable {
    let files: any FileStore
    private let store = StoreArchive()
    /// Takes the place of the store in the data directory, for a hub over etcd.
    public var sharedStore: SharedStoreExport?
    let report: @Sendable (String) -> Void

    /// - Parameter report: A closure that receives a human-readable message for every step.
    public init(files: any FileStore, report: @escaping @Sendable (String) -> Void) {
        self.files = files
        self.report = report
    }

    /// Creates a backup in a new or empty directory, and verifies it. Only its owner can read it, because it contains
    /// the hub's keys.
    ///
    /// - Throws: `notFound` if no hub has served from the data directory, `conflict` if the target is not empty.
    ///   After an error, a new directory is removed again.
    public func create(
        of dataDirectory: String, to target: String, withRegistry: Bool, version: String, at now: Timestamp
    ) async throws -> BackupManifest {
        let hasOwnStore = try await files.exists("\(dataDirectory)/\(BackupManifest.store)")
        guard hasOwnStore || sharedStore != nil else {
            throw StatusError(.notFound, "\(dataDirectory) contains no store: no hub has served from it")
        }
        let isNew = try await !files.exists(target)
        if !isNew, try await !files.list(target).isEmpty {
            throw StatusError(.conflict, "\(target) is not empty: specify a new directory for the backup")
        }
        do {
            try await write(target, of: dataDirectory, withRegistry: withRegistry, version: version, at: now)
            let manifest = try await verify(target)
            await record(now, in: dataDirectory)
            return manifest
        } catch {
            // The files may have filled a disk that the hub needs too. A cleanup error must not hide `error`.
            if isNew { try? await files.remove(target) }
            throw error
        }
    }

    private func write(
        _ target: String, of dataDirectory: String, withRegistry: Bool, version: String, at now: Timestamp
    ) async throws {
        try await files.makeDirectory(target, mode: 0o700)
        let (file, archived) = try await copyStore(of: dataDirectory, to: target)
        var copied = [file]
        copied += try await copy("pki", of: dataDirectory, to: target)
        if withRegistry {
            // Whatever is referred to is listed later than what refers to it: the store, tags, manifests, blobs.
            let isTag = { (path: String) in path.contains("/_tags/") }
            copied += try await copy("registry/repositories", of: dataDirectory, to: target, where: isTag)
            copied += try await copy("registry/repositories", of: dataDirectory, to: target, where: { !isTag($0) })
            copied += try await copy("registry/blobs", of: dataDirectory, to: target)
        }
        copied.append(
            try await FileCopier(files: files).copy("\(dataDirectory)/VERSION", to: "\(target)/VERSION", as: "VERSION"))
        let manifest = BackupManifest(corbel: version, time: now, store: archived, files: copied)
        try await files.writeDurably(
            "\(target)/\(BackupManifest.name)", manifest.json.encoded + [UInt8(ascii: "\n")], mode: 0o600)
    }

    /// Records the time of the backup for the hub's metrics. The file is world-readable, because the hub may run as a
    /// different user.
    private func record(_ time: Timestamp, in dataDirectory: String) async {
        let path = "\(dataDirectory)/\(DataDirectory.lastBackupName)"
        do {
            try await files.writeDurably(path, Array("\(time.rfc3339)\n".utf8), mode: 0o644)
        } catch {
            report(
                "the backup is complete, but \(path) cannot be written, so the hub's metrics do not show the "
                    + "backup: \(error)")
        }
    }

    private func copyStore(
        of dataDirectory: String, to target: String
    ) async throws -> (BackupManifest.File, ArchivedStore) {
        let path = "\(target)/\(BackupManifest.store)"
        // Writing to an existing file does not change its mode.
        try await files.writeDurably(path, [], mode: 0o600)
        if let sharedStore {
            let scratch = target + "/export"
            try await sharedStore.write(to: scratch, for: dataDirectory, files: files)
            try await store.copyStore(of: scratch, to: path)
            try await files.remove(scratch)
        } else {
            try await store.copyStore(of: dataDirectory, to: path)
        }
        try await files.synchronize(path)
        let file = try await FileCopier(files: files).describe(path, as: BackupManifest.store)
        let archived = try await store.check(path)
        report("the store: \(archived.objects) objects, \(ByteCount.text(file.bytes))")
        return (file, archived)
    }

    private func copy(
        _ directory: String, of dataDirectory: String, to target: String,
        where isIncluded: (String) -> Bool = { _ in true }
    ) async throws -> [BackupManifest.File] {
        guard try await files.exists("\(dataDirectory)/\(directory)") else { return [] }
        var copied: [BackupManifest.File] = []
        for path in try await paths(below: directory, of: dataDirectory) where isIncluded(path) {
            let (source, copy) = ("\(dataDirectory)/\(path)", "\(target)/\(path)")
            do {
                copied.append(try await FileCopier(files: files).copy(source, to: copy, as: path))
            } catch let error as EffectError where error.code == .notFound {
                // It was deleted or collected meanwhile.
                try await files.remove(copy)
            }
        }
        report("\(directory): \(copied.count) files, \(ByteCount.text(copied.reduce(0) { $0 + $1.bytes }))")
        return copied
    }

    private func paths(below directory: String, of dataDirectory: String) async throws -> [String] {
        var found: [String] = []
        // Dot files are still being written.
        for entry in try await files.list("\(dataDirectory)/\(directory)") where !entry.name.hasPrefix(".") {
            let path = "\(directory)/\(entry.name)"
            if entry.kind == .directory { found += try await paths(below: path, of: dataDirectory) }
            if entry.kind == .file { found.append(path) }
        }
        return found
    }

    /// Verifies the digests of a backup's files, and the integrity of its store.
    ///
    /// - Throws: `notFound` or `invalid`, naming the file and what is wrong with it.
    public func verify(_ backup: String) async throws -> BackupManifest {
        let manifest = try await manifest(of: backup)
        for file in manifest.files {
            guard try await files.exists("\(backup)/\(file.path)") else {
                throw StatusError(.invalid, "\(backup)/\(file.path) is missing: the backup is damaged")
            }
            let found = try await FileCopier(files: files).describe("\(backup)/\(file.path)", as: file.path)
            guard found == file else {
                throw StatusError(
                    .invalid,
                    "\(backup)/\(file.path) is not what was backed up: \(found.bytes) bytes with SHA-256 "
                        + "\(found.sha256) instead of \(file.bytes) bytes with SHA-256 \(file.sha256)")
            }
        }
        let found = try await store.check("\(backup)/\(BackupManifest.store)")
        guard found.revision.rawValue == manifest.revision, found.objects == manifest.objects else {
            throw StatusError(
                .invalid,
                "\(backup)/\(BackupManifest.store) does not contain the state that \(BackupManifest.name) describes")
        }
        return manifest
    }

    func manifest(of backup: String) async throws -> BackupManifest {
        let path = "\(backup)/\(BackupManifest.name)"
        guard try await files.exists(path) else {
            throw StatusError(.notFound, "\(path) is missing: \(backup) is not a backup, or an incomplete one")
        }
        do {
            return try BackupManifest(json: JSONValue(parsing: try await files.read(path, limit: 64 << 20)))
        } catch let error as StatusError {
            throw StatusError(.invalid, "\(path): \(error.message)")
        } catch let error as JSONError {
            throw StatusError(.invalid, "\(path) is not a JSON document: \(error)")
        }
    }
}

extension DataDirectory {
    static let lastBackupName = "last-backup"

    /// Returns the time of the last successful backup of this directory; `nil` if there was none.
    func lastBackup() async throws -> Timestamp? {
        let file = "\(path)/\(Self.lastBackupName)"
        guard try await files.exists(file) else { return nil }
        let text = String(decoding: try await files.read(file, limit: 64), as: UTF8.self)
        return Timestamp(rfc3339: text.filter { !$0.isWhitespace })
    }
}
