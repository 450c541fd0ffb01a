import CorbelAPI
public import Effects
public import ResourceStore

/// Moves a hub from one store to another, from files to a shared store or back.
///
///     1. the target records that it is being filled, from where, and by which migration
///     2. the content of the source is copied to the target
///     3. the source records that it was moved: from here on no hub can write to it
///     4. target and source are compared, and made equal, until there is no difference
///     5. the target records that it serves
///
/// An interrupted migration continues when it is run again. At no moment may hubs serve from both stores.
public struct StoreMigration: Sendable {
    /// One of the two stores.
    public struct Place: Sendable {
        /// A name for display and for the record of the other store: an address in the form of the command line.
        public var name: String
        public var store: any ResourceStore
        /// The directory with the hub's keys, beside a store that is not shared; `nil` if the store has them.
        public var dataDirectory: String?

        public init(_ name: String, _ store: any ResourceStore, dataDirectory: String? = nil) {
            self.name = name
            self.store = store
            self.dataDirectory = dataDirectory
        }
    }

    /// How far the revisions of the new store are ahead of the old ones. Clients that have seen old ones notice and
    /// list again, and the latest write is the newest in the new store too.
    public static let leap: Int64 = 1_000_000_000

    /// How many times the remaining differences are resolved after the source was closed. Once is enough, unless one
    /// of the stores is written to by hand.
    private static let attempts = 5

    private let files: any FileStore
    private let time: any TimeSource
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
    /// - Parameter ahead: How far the revisions of the target are ahead of those of its database.
    /// - Returns: The number of objects that were moved.
    /// - Throws: `conflict` if the target contains something else, or if the source was moved elsewhere. Nothing has
    ///   been written then.
    public func run(from source: Place, to target: Place, ahead: Int64) async throws -> Int {
        let origin = try await origin(source)
        let began = try await begin(target, from: source, origin, ahead: ahead)
        if case .serving = began.record.state {
            report("\(source.name) has already been moved to \(target.name)")
            return try await target.store.count("/") - 1
        }
        let comparison = StoreComparison(source: source.store, target: target.store)
        let copied = try await comparison.settle { report("\($0) objects") }
        report("copied: \(copied.objects) objects, of which \(copied.differences) differed")
        try await close(source, for: target, migration: began.record.migration, keys: origin.keys)
        let objects = try await verify(comparison)
        report("compared: both stores contain the same \(objects) objects")
        var finished = began.record
        finished.state = .serving
        try await write(finished, to: target, over: began.revision)
        return objects
    }

    // MARK: The source

    /// Returns the record of the source. The keys of a store in files are beside it.
    private func origin(_ source: Place) async throws -> HubRecord {
        let record = try await HubRecord.find(in: source.store)?.record
        if case .filling = record?.state { try record?.requireServing(source.name) }
        guard let path = source.dataDirectory else {
            if let record { return record }
            throw StatusError(.notFound, "\(source.name) does not belong to a hub: check the address and its prefix")
        }
        let keys = try await directory(path).keys()
        guard keys.authority != nil, try await source.store.count("/") > 0 else {
            throw StatusError(.notFound, "\(source.name) does not belong to a hub: none has served from it")
        }
        // Reports a lost key, in whose place the first hub of the new store would create another.
        _ = try await directory(path).completeKeys()
        return HubRecord(
            state: record?.state ?? .serving, migration: record?.migration ?? "", keys: keys, ahead: 0)
    }

    /// Closes the source: no hub can serve from it any more, and one that still does can write nothing.
    private func close(_ source: Place, for target: Place, migration: String, keys: HubKeys) async throws {
        let found = try await HubRecord.find(in: source.store)
        if case .moved = found?.record.state { return }
        let record = HubRecord(
            state: .moved(to: target.name), migration: migration, keys: source.dataDirectory == nil ? keys : keys.known,
            ahead: found?.record.ahead ?? 0)
        try await write(record, to: source, over: found?.revision)
    }

    private func verify(_ comparison: StoreComparison) async throws -> Int {
        for _ in 0..<Self.attempts {
            let result = try await comparison.settle { report("\($0) objects compared") }
            if result.differences == 0 { return result.objects }
            report("\(result.differences) objects had changed in the meantime")
        }
        throw StatusError(
            .conflict, "another client is writing to one of the two stores: stop it, then run the migration again")
    }

    // MARK: The target

    /// Returns the record of the target: the one that this migration wrote when it began, or a new one in
    /// an empty store.
    private func begin(
        _ target: Place, from source: Place, _ origin: HubRecord, ahead: Int64
    ) async throws -> HubRecord.Found {
        if let found = try await HubRecord.find(in: target.store) {
            guard found.record.isFilled(by: origin) else { throw occupied(target) }
            return found
        }
        guard try await target.store.count("/") == 0 else { throw occupied(target) }
        if case .moved(let place) = origin.state {
            throw StatusError(.conflict, "the objects in \(source.name) were moved to \(place): migrate from there")
        }
        if let path = target.dataDirectory {
            try await directory(path).prepare()
            try await directory(path).adopt(origin.keys, of: source.name)
        }
        let record = HubRecord(
            state: .filling(from: source.name), migration: random.uuid(),
            keys: target.dataDirectory == nil ? origin.keys : origin.keys.known, ahead: ahead)
        let revision = try await write(record, to: target, over: nil)
        return .init(record: record, revision: revision)
    }

    private func occupied(_ target: Place) -> StatusError {
        StatusError(
            .conflict, "\(target.name) contains something else: specify an empty store, or empty this one first")
    }

    @discardableResult
    private func write(
        _ record: HubRecord, to place: Place, over revision: StoreRevision?
    ) async throws -> StoreRevision {
        let outcome = try await place.store.put(
            HubRecord.key, record.json.encoded, expecting: revision.map { .revision($0) } ?? .absent)
        guard case .committed(let revision) = outcome else {
            throw StatusError(
                .conflict, "another client has changed the record of \(place.name): run the migration again")
        }
        return revision
    }

    private func directory(_ path: String) -> DataDirectory {
        DataDirectory(path: path, files: files, random: random, time: time)
    }
}

extension HubRecord {
    /// Whether the content of this store comes, or is about to come, from the source with the given record.
    fileprivate func isFilled(by source: HubRecord) -> Bool {
        guard keys.authority == source.keys.authority else { return false }
        return switch (state, source.state) {
        case (.filling, .serving): true
        case (.filling, .moved), (.serving, .moved): !migration.isEmpty && migration == source.migration
        default: false
        }
    }
}
