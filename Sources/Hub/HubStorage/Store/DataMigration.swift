import CorbelAPI
import Effects
public import ResourceStore

/// Brings the objects in a hub's store to the version that this release reads, after a backup.
///
///     the store has         | the hub
///     nothing               | records its own version
///     its own version       | serves
///     an older version      | backs up, records the target, runs the steps in between, and records its own version
///     the same, and a target| continues an interrupted migration, and keeps that one's backup
///     a newer one or target | refuses to start, and changes nothing
public struct DataMigration: Sendable {
    /// Changes the stored objects from one version to the next. It may be interrupted and repeated, and another hub may
    /// run it at the same time, so it writes only with the revision that it has read.
    public typealias Step = @Sendable (any ResourceStore) async throws -> Void

    /// The steps of this release, oldest first. The first leads from version 1 to version 2.
    public var steps: [Step] = []

    private let hub: StorageConfiguration
    private let directory: DataDirectory
    private let report: @Sendable (String) -> Void

    /// - Parameter report: A closure that receives a human-readable message for every step.
    public init(
        of hub: StorageConfiguration, in directory: DataDirectory, report: @escaping @Sendable (String) -> Void
    ) {
        self.hub = hub
        self.directory = directory
        self.report = report
    }

    private var version: Int { steps.count + 1 }

    /// Prepares a store for this release. Other hubs that serve from it exit before it is changed.
    ///
    /// - Throws: `invalid` if the store is of a later release; the backup's error if that fails.
    public func run(on store: any ResourceStore) async throws {
        let stored = try await DataVersion.read(from: store)
        if stored == nil, try await store.count("/default/") == 0 {
            return try await DataVersion(version, by: hub.version).write(to: store)
        }
        try stored?.require(atMost: version, release: hub.version)
        // Stores from before the first release have no entry.
        var entry = DataVersion(stored?.version ?? 1, by: hub.version)
        guard entry.version < version else { return }
        // The backup must not have the target, or the previous release would refuse it.
        entry.backup = stored?.target == nil ? try await backUp() : stored?.backup
        entry.target = version
        try await entry.write(to: store)
        try await HubRecord.fenceOtherHubs(of: store)
        let objects = try await EncryptedStore(store, key: try await directory.ensureRecoveryKey())
        for step in steps.dropFirst(entry.version - 1) {
            report("migrating the data from version \(entry.version) to \(entry.version + 1)")
            try await step(objects)
            entry.version += 1
            if entry.version == version { entry.target = nil }
            try await entry.write(to: store)
        }
    }

    /// Rejects a store that a later release has written, or has started to migrate.
    public func check(_ store: any ResourceStore) async throws {
        try await DataVersion.read(from: store)?.require(atMost: version, release: hub.version)
    }

    /// Returns the backup's path. It lacks the registry, which no step changes.
    private func backUp() async throws -> String {
        var backup = HubBackup(
            of: hub, files: directory.files, time: directory.time, random: directory.random, report: report)
        backup.excludesRegistry = true
        let storage = BackupStorage(directory: directory.path + "/migration-backups", files: directory.files)
        let name = "before-\(hub.version)-\(directory.time.now.rfc3339.filter(\.isNumber))\(BackupStorage.suffix)"
        return try await backup.create(.fixed(name), in: storage).location
    }
}

/// The entry of a store that has the version of its objects. No API serves it, and it is not encrypted.
struct DataVersion: NestedObject {
    final class Fields: Sendable {
        let version = Field<Int>("version", "The version of the stored objects.")
        let target = Field<Int?>("target", "The version to which an unfinished migration leads.")
        let release = Field<String>("release", "The release of Corbel that has written this entry.")
        let backup = Field<String?>("backup", "The backup from before the last migration, on the hub that ran it.")
    }

    static let fields = Fields()
    static let key: StoreKey = "/.version"

    var json: JSONValue

    init(json: JSONValue) { self.json = json }

    init(_ version: Int, by release: String) {
        json = [:]
        self.version = version
        self.release = release
    }

    static func read(from store: any ResourceStore) async throws -> DataVersion? {
        guard let entry = try await store.get(key) else { return nil }
        let found = DataVersion(json: (try? JSONValue(parsing: entry.value)) ?? [:])
        guard found.version >= 1 else {
            throw StatusError(
                .invalid,
                "the version of the hub's data (\(key)) is damaged: restore a backup, which loses all changes since")
        }
        return found
    }

    /// Another hub may have started a migration meanwhile. So this lowers neither the version nor the target, and keeps
    /// that hub's backup, which precedes all steps.
    func write(to store: any ResourceStore) async throws {
        while true {
            let entry = try await store.get(Self.key)
            let stored = DataVersion(json: (try? JSONValue(parsing: entry?.value ?? [])) ?? [:])
            if stored.version > self.version || stored.target ?? 0 > self.target ?? self.version { return }
            var next = self
            if stored.target != nil { next.backup = stored.backup }
            let expected = entry.map { StoreExpectation.revision($0.revision) } ?? .absent
            if case .committed = try await store.put(Self.key, next.json.encoded, expecting: expected) { return }
        }
    }

    func require(atMost known: Int, release own: String) throws {
        let found = self.target ?? self.version
        guard found > known else { return }
        let backup = self.backup.map { "the backup \($0)" } ?? "a backup from before the upgrade"
        throw StatusError(
            unsupported:
                "the hub's data has version \(found), from Corbel \(self.release), but Corbel \(own) reads only up to "
                + "version \(known): use Corbel \(self.release) or later, or restore \(backup) "
                + "(docs/how-to/upgrade-the-hub.md#roll-back)")
    }
}
