import CorbelAPI
public import Effects
public import PKI
import ResourceStore

/// Moves a hub from SQLite to etcd, or back.
///
///     1. the target's `HubRecord` is created in the state `importing`, with the source and the migration's ID
///     2. the source is copied to the target
///     3. the source's record changes to `moved`, which fences off its hubs
///     4. the target is synchronized with the source until they do not differ
///     5. the target's record changes to `serving`
///
/// Running an interrupted migration again resumes it. Hubs can never serve from both stores at once.
public struct StoreMigration: Sendable {
    /// The source or the target of a migration.
    struct Location: Sendable {
        /// The store's address as on the command line, for messages and for the other store's record.
        var name: String
        var store: any ResourceStore
        /// The directory with the keys of an SQLite store; `nil` for a shared store, whose record contains them.
        var dataDirectory: String?

        init(_ name: String, _ store: any ResourceStore, dataDirectory: String? = nil) {
            self.name = name
            self.store = store
            self.dataDirectory = dataDirectory
        }
    }

    /// The gap between the source's last revision and the target's first. Resource versions keep increasing, and
    /// clients with old ones get `410 Expired` and list again.
    static let revisionGap: Int64 = 1_000_000_000

    /// The maximum number of passes after the source was closed. One pass resolves every difference unless something
    /// other than a hub writes to a store.
    private static let attempts = 5

    /// The hub's recovery key; `nil` for the one in the data directory.
    public var recoveryKey: RecoveryKey?
    let files: any FileStore
    let time: any TimeSource
    private let random: any RandomSource
    private let report: @Sendable (String) -> Void

    /// - Parameter report: A closure that receives a human-readable message for every step.
    public init(
        files: any FileStore, time: any TimeSource, random: any RandomSource,
        report: @escaping @Sendable (String) -> Void
    ) {
        self.files = files
        self.time = time
        self.random = random
        self.report = report
    }

    /// Runs the migration, or continues it.
    ///
    /// - Parameter ahead: The offset of the target's revisions from those of its database.
    /// - Returns: The number of objects that were moved.
    /// - Throws: `conflict` if the target contains something else, or if the source was moved elsewhere. Nothing has
    ///   been written then.
    func run(from source: Location, to target: Location, ahead: Int64) async throws -> Int {
        let origin = try await origin(source)
        let started = try await start(target, from: source, origin, ahead: ahead)
        if case .serving = started.record.state {
            report("\(source.name) has already been moved to \(target.name)")
            return try await target.store.count("/") - 1
        }
        let comparison = StoreComparison(source: source.store, target: target.store)
        let copied = try await comparison.synchronize { report("\($0) objects") }
        report("copied: \(copied.objects) objects, of which \(copied.differences) differed")
        try await close(source, for: target, migration: started.record.migration, keys: origin.keys)
        let objects = try await verify(comparison)
        report("compared: both stores contain the same \(objects) objects")
        var finished = started.record
        finished.state = .serving
        try await write(finished, to: target, over: started.revision)
        return objects
    }

    // MARK: The source

    /// Returns the record of the source. For an SQLite store, the keys come from its data directory.
    private func origin(_ source: Location) async throws -> HubRecord {
        let record = try await HubRecord.find(in: source.store)?.record
        if case .importing = record?.state { try record?.requireServing(source.name) }
        guard let path = source.dataDirectory else {
            if let record { return record }
            throw StatusError(.notFound, "\(source.name) does not belong to a hub: check the address and its prefix")
        }
        let keys = try await directory(path).keys()
        guard keys.identity != nil, try await source.store.count("/") > 0 else {
            throw StatusError(.notFound, "\(source.name) does not belong to a hub: none has served from it")
        }
        // Throws if a key is missing. The first hub on the target would replace it with one that hosts do not trust.
        _ = try await directory(path).completeKeys()
        let encrypted = try keys.encrypted(with: try await directory(path).recoveryKey())
        return HubRecord(
            state: record?.state ?? .serving, migration: record?.migration ?? "", keys: encrypted, ahead: 0)
    }

    /// Marks the source as moved. No hub can start from it any more, and running hubs can no longer write to it.
    private func close(_ source: Location, for target: Location, migration: String, keys: HubKeys) async throws {
        let found = try await HubRecord.find(in: source.store)
        if case .moved = found?.record.state { return }
        let record = HubRecord(
            state: .moved(to: target.name), migration: migration,
            keys: source.dataDirectory == nil ? keys : keys.identityOnly,
            ahead: found?.record.ahead ?? 0)
        try await write(record, to: source, over: found?.revision)
    }

    private func verify(_ comparison: StoreComparison) async throws -> Int {
        for _ in 0..<Self.attempts {
            let result = try await comparison.synchronize { report("\($0) objects compared") }
            if result.differences == 0 { return result.objects }
            report("\(result.differences) objects had changed in the meantime")
        }
        throw StatusError(
            .conflict, "another client is writing to one of the two stores: stop it, then run the migration again")
    }

    // MARK: The target

    /// Returns the target's record if this migration is being resumed, and otherwise creates it in an empty store.
    private func start(
        _ target: Location, from source: Location, _ origin: HubRecord, ahead: Int64
    ) async throws -> HubRecord.Stored {
        if let found = try await HubRecord.find(in: target.store) {
            guard found.record.isTarget(of: origin) else { throw notEmptyError(target) }
            return found
        }
        guard try await target.store.count("/") == 0 else { throw notEmptyError(target) }
        if case .moved(let location) = origin.state {
            throw StatusError(.conflict, "the objects in \(source.name) were moved to \(location): migrate from there")
        }
        if let path = target.dataDirectory {
            try await directory(path).prepare()
            try await directory(path).adopt(origin.keys, of: source.name)
        }
        let record = HubRecord(
            state: .importing(from: source.name), migration: random.uuid(),
            keys: target.dataDirectory == nil ? origin.keys : origin.keys.identityOnly, ahead: ahead)
        let revision = try await write(record, to: target, over: nil)
        return .init(record: record, revision: revision)
    }

    private func notEmptyError(_ target: Location) -> StatusError {
        StatusError(
            .conflict, "\(target.name) contains something else: specify an empty store, or empty this one first")
    }

    @discardableResult
    private func write(
        _ record: HubRecord, to location: Location, over revision: StoreRevision?
    ) async throws -> StoreRevision {
        let outcome = try await location.store.put(
            HubRecord.key, record.json.encoded, expecting: revision.map { .revision($0) } ?? .absent)
        guard case .committed(let revision) = outcome else {
            throw StatusError(
                .conflict, "another client has changed the record of \(location.name): run the migration again")
        }
        return revision
    }

    private func directory(_ path: String) -> DataDirectory {
        DataDirectory(path: path, files: files, random: random, time: time, givenRecoveryKey: recoveryKey)
    }
}

extension HubRecord {
    /// Whether this record's store is the target of a migration from the store with the record `source`.
    fileprivate func isTarget(of source: HubRecord) -> Bool {
        guard keys.identity == source.keys.identity else { return false }
        return switch (state, source.state) {
        case (.importing, .serving): true
        case (.importing, .moved), (.serving, .moved): !migration.isEmpty && migration == source.migration
        default: false
        }
    }
}
