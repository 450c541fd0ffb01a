import APICore
public import Effects
public import Etcd
public import ResourceStore
import Synchronization

/// A store in an etcd cluster, version 3.4 or later, over etcd's JSON gateway. Several servers may share it.
///
/// The store's revisions are those of etcd, shifted by ``Configuration/ahead``. The store follows all of its keys
/// with one stream and distributes the changes itself, so that ten thousand watches cost etcd as much as one.
/// ``run(logger:)`` maintains that stream; the store's owner must run it, or watches receive nothing.
///
/// One key beside the root, the beacon, belongs to the store itself. It is written when a server connects, and when
/// nothing has happened for a while: it proves that the stream is alive, and it puts a change into the stream at a
/// revision where a watch passes from etcd's history to the store's memory.
public final class EtcdStore: ResourceStore {
    /// The address of a cluster, and the part of it that belongs to the store.
    public struct Configuration: Sendable {
        /// The client URLs of the members.
        public var endpoints: [String]
        /// The prefix of every key in etcd, such as `/corbel`, so that others can use the same cluster. The store's
        /// own keys do not include it.
        public var prefix: String
        /// The folder of all keys, which ends in a slash.
        public var root: StoreKey
        /// How far the store's revisions are ahead of etcd's, which cannot be chosen: a store that continues
        /// another one must not count from the beginning. The value is the same for all users of the store,
        /// throughout its life.
        public var ahead: Int64
        /// The condition for every write.
        public var fence: Fence?
        public var limits: WatchLimits
        /// How long the watch stream may be idle before the beacon is written to test it.
        public var probeInterval: Duration

        public init(
            endpoints: [String], prefix: String = "", root: StoreKey = "/corbel/", ahead: Int64 = 0,
            fence: Fence? = nil, limits: WatchLimits = WatchLimits(), probeInterval: Duration = .seconds(10)
        ) {
            precondition(root.text.hasSuffix("/"), "the root \(root) must end with a slash")
            precondition(ahead >= 0, "the store's revisions must not be behind etcd's, but are \(ahead) ahead")
            self.endpoints = endpoints
            self.prefix = prefix
            self.root = root
            self.ahead = ahead
            self.fence = fence
            self.limits = limits
            self.probeInterval = probeInterval
        }
    }

    /// A key that must still have the value that a revision stored. Changing the key immediately locks out all
    /// servers that write behind this fence, wherever they are.
    public struct Fence: Sendable, Hashable {
        public var key: StoreKey
        public var revision: StoreRevision

        public init(_ key: StoreKey, at revision: StoreRevision) {
            self.key = key
            self.revision = revision
        }
    }

    /// The number of entries requested from etcd at a time.
    private static let pageSize = 500

    let configuration: Configuration
    /// The connection to the cluster, with which its members can be changed.
    public let client: EtcdClient
    let time: any TimeSource
    let broadcaster: WatchBroadcaster
    let loss = Mutex(StreamLoss())
    /// Revisions that etcd had reached at an uptime, oldest first.
    let confirmations = Mutex<[(revision: StoreRevision, uptime: Duration)]>([])
    let confirmationAccess = AsyncSemaphore(width: 1)
    let isConfirming = Atomic(false)

    private init(_ configuration: Configuration, _ client: EtcdClient, _ time: any TimeSource, at start: StoreRevision)
    {
        self.configuration = configuration
        self.client = client
        self.time = time
        broadcaster = WatchBroadcaster(at: start, limits: configuration.limits)
    }

    /// Connects to a cluster. The client provides the certificates and the trusted CAs.
    public static func connect(
        _ configuration: Configuration, httpClient: any HTTPClient, time: any TimeSource
    ) async throws -> EtcdStore {
        let client = EtcdClient(httpClient, endpoints: configuration.endpoints)
        let start = try await client.putBeacon(of: configuration)
        return EtcdStore(configuration, client, time, at: start)
    }
}

extension EtcdStore {
    public func get(_ key: StoreKey) async throws -> StoreEntry? {
        try checkKey(key)
        let response = try await client.send("/v3/kv/range", EtcdRange(configuration.inEtcd(key)).json)
        return try response.entries().first.map(configuration.fromEtcd)
    }

    /// Requests a long list in chunks at one revision, because a whole response of etcd's gateway is in memory at once.
    public func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage {
        let prefix = try clamp(prefix)
        var budget = PageBudget(limit: limit)
        var page = StorePage(entries: [], revision: .initial, remaining: 0)
        var (moment, room) = (revision, Self.pageSize)
        repeat {
            let wanted = min((limit ?? .max) - page.entries.count, room)
            let next = try await chunk(prefix, at: moment, limit: wanted, after: page.entries.last?.key ?? key)
            let taken = next.entries.prefix { budget.admit($0) }
            page.entries += taken
            page.revision = next.revision
            page.remaining = next.remaining + next.entries.count - taken.count
            // If entries are long, a response has room for fewer.
            (moment, room) = (next.revision, next.entries.count)
        } while page.remaining > 0 && !budget.isSpent
        return page
    }

    public func count(_ prefix: StoreKey) async throws -> Int {
        var request = EtcdRange(prefix: configuration.inEtcd(try clamp(prefix))).json
        request["count_only"] = true
        return Int(try await client.send("/v3/kv/range", request).int64("count"))
    }

    public func currentRevision() async throws -> StoreRevision {
        let beacon = configuration.inEtcd(configuration.beacon)
        return configuration.fromEtcd(
            try await client.send("/v3/kv/range", EtcdRange(beacon).json).headerRevision())
    }

    public func put(
        _ key: StoreKey, _ value: [UInt8], expecting expectation: StoreExpectation
    ) async throws -> StoreOutcome {
        var put = EtcdRange(configuration.inEtcd(key)).json
        put["value"] = .string(Base64.encode(value))
        let conditions =
            switch expectation {
            case .absent: [StoreCondition(key, is: nil)]
            case .absentWhile(let other, let revision):
                [StoreCondition(key, is: nil), StoreCondition(other, is: revision)]
            case .revision(let revision): [StoreCondition(key, is: revision)]
            }
        return try await commit(conditions, ["request_put": put])
    }

    public func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome {
        try await commit(
            [StoreCondition(key, is: revision)],
            ["request_delete_range": EtcdRange(configuration.inEtcd(key)).json])
    }

    /// Waits until the store's own stream has passed the revision: changes that are compacted before they are seen
    /// are lost to every watch.
    public func compact(_ revision: StoreRevision) async throws {
        let target = configuration.inEtcd(revision)
        // Everything before etcd's own beginning is already gone.
        guard target >= .initial else { return }
        try await waitUntilFollowed(revision)
        do {
            _ = try await client.sendOnce("/v3/kv/compaction", ["revision": .string(target.resourceVersion)])
        } catch let error as StatusError where error.reason == .expired {
            // Another server has already compacted that far; only this server's broadcaster has to follow.
        }
        broadcaster.compact(revision)
    }

    /// Changes the key of the first condition if all conditions hold.
    private func commit(_ conditions: [StoreCondition], _ operation: JSONValue) async throws -> StoreOutcome {
        for condition in conditions { try checkKey(condition.key) }
        let fence = configuration.fence.map { StoreCondition($0.key, is: $0.revision) }
        let request = transaction(
            conditions.map(configuration.inEtcd), behind: fence.map(configuration.inEtcd), then: operation)
        let response = try await client.sendOnce("/v3/kv/txn", request)
        if response["succeeded"]?.boolValue ?? false {
            return .committed(configuration.fromEtcd(try response.headerRevision()))
        }
        let found = try (response["responses"]?.arrayValue ?? []).map { response in
            try response["response_range"]?.entries().first.map(configuration.fromEtcd)
        }
        if let fence, found.last??.revision != fence.revision {
            throw StatusError(.serviceUnavailable, "this server may no longer write: \(fence.key) has changed")
        }
        return .mismatch(current: found.first ?? nil)
    }

    /// Requests one chunk of a list, with fewer entries if the response is too long.
    private func chunk(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int, after key: StoreKey?
    ) async throws -> StorePage {
        if let revision, revision < configuration.first { throw StatusError.revisionTooOld() }
        var request = EtcdRange(
            prefix: configuration.inEtcd(prefix), after: key.map(configuration.inEtcd)
        ).json
        request["limit"] = .string(String(limit))
        if let revision { request["revision"] = .string(configuration.inEtcd(revision).resourceVersion) }
        do {
            let response = try await client.send("/v3/kv/range", request)
            let entries = try response.entries().map(configuration.fromEtcd)
            let remaining = max(0, Int(response.int64("count")) - entries.count)
            let moment = try revision ?? configuration.fromEtcd(response.headerRevision())
            return StorePage(entries: entries, revision: moment, remaining: remaining)
        } catch let error as StatusError where error.reason == .requestEntityTooLarge && limit > 1 {
            return try await chunk(prefix, at: revision, limit: max(1, limit / 8), after: key)
        }
    }

    private func checkKey(_ key: StoreKey) throws {
        guard key.hasPrefix(configuration.root), key != configuration.root else {
            throw StatusError(.badRequest, "the key \(key) is not under \(configuration.root)")
        }
    }

    /// Returns the part of a prefix that belongs to the store.
    func clamp(_ prefix: StoreKey) throws -> StoreKey {
        if prefix.hasPrefix(configuration.root) { return prefix }
        if configuration.root.hasPrefix(prefix) { return configuration.root }
        throw StatusError(.badRequest, "the prefix \(prefix) is not under \(configuration.root)")
    }
}
