/// A store of encoded objects with a single order of revisions: the part of etcd that Kubernetes needs,
/// and nothing more.
///
/// - Writes are optimistic. Each states the revision that it is based on, and a mismatch is an outcome, not an error.
/// - Acknowledged writes are never lost: a write returns once it is durable.
/// - Reads see every write that was acknowledged before they started.
/// - A list shows the store at one revision. A watch that starts after that revision misses nothing and
///   repeats nothing.
/// - Values are stored and delivered as exactly the bytes that were written.
///
/// Errors are `StatusError`: `expired` for a compacted revision, `timeout` with the cause `ResourceVersionTooLarge`
/// for a revision that the store has not reached, and `serviceUnavailable` if the store cannot work at present. If
/// the caller's task was cancelled, the error is `CancellationError`. A write that throws may or may not have been
/// applied: read again.
///
/// The calls follow etcd's `client/v3/kubernetes/interface.go`. `StoreConformance` checks every store against them.
public protocol ResourceStore: Sendable {
    /// Returns the current object.
    func get(_ key: StoreKey) async throws -> StoreEntry?

    /// Returns the objects whose keys start with `prefix`, in the order of their keys, at one revision.
    ///
    /// To read the next page, pass the page's revision and its last key. A limited page ends early if its values are
    /// long (``PageBudget``); `remaining` tells whether there is a next page.
    ///
    /// - Parameters:
    ///   - revision: The revision to read at; `nil` for the newest.
    ///   - limit: The maximum number of entries on a page, above zero; `nil` for all entries.
    ///   - key: The key after which the page starts.
    func list(
        _ prefix: StoreKey, at revision: StoreRevision?, limit: Int?, after key: StoreKey?
    ) async throws -> StorePage

    /// Returns the current number of keys that start with `prefix`.
    func count(_ prefix: StoreKey) async throws -> Int

    /// Stores a value if the key is in the state that the caller expects.
    func put(_ key: StoreKey, _ value: [UInt8], expecting: StoreExpectation) async throws -> StoreOutcome

    /// Removes the object if it still has the revision that the caller expects.
    func delete(_ key: StoreKey, expecting revision: StoreRevision) async throws -> StoreOutcome

    /// Watches the keys that start with `prefix`, and delivers every change after a revision; with `nil`, every
    /// change from the moment that the call returns.
    ///
    /// Changes arrive in the order of their revisions, each once, and only after they are durable. A watch whose
    /// reader falls too far behind ends with `expired`; the reader then lists again.
    func watch(_ prefix: StoreKey, after revision: StoreRevision?) async throws -> StoreWatch

    /// Discards the history before a revision. Lists at that revision and watches after it still work, older ones are
    /// `expired`. Compacting a revision again has no effect.
    func compact(_ revision: StoreRevision) async throws

    /// The revision of the last durable write.
    func currentRevision() async throws -> StoreRevision

    /// Tells from the store's watch stream, nearly always without a request, whether keys with a prefix have changed.
    ///
    /// Unlike a read, the answer may miss the changes of the last ``StoreFreshness/maximumLag``.
    ///
    /// - Parameter revision: The revision of an earlier answer; `nil` if there is none.
    func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness

    /// Checks that the store is ready for clients: reads succeed, and watches receive changes. Throws if it is not.
    func checkReadiness() async throws
}

extension ResourceStore {
    /// For stores whose watches receive changes whenever reads succeed.
    public func checkReadiness() async throws { _ = try await currentRevision() }

    /// For stores that cannot tell.
    public func freshness(of prefix: StoreKey, since revision: StoreRevision?) async throws -> StoreFreshness {
        StoreFreshness(revision: .initial, isUnchanged: false)
    }

    /// Returns all current objects under a prefix.
    public func list(_ prefix: StoreKey) async throws -> StorePage {
        try await list(prefix, at: nil, limit: nil, after: nil)
    }
}

/// An object as it is stored.
public struct StoreEntry: Sendable, Hashable {
    public var key: StoreKey
    public var value: [UInt8]
    /// The revision of the write that stored the value.
    public var revision: StoreRevision

    public init(_ key: StoreKey, _ value: [UInt8], _ revision: StoreRevision) {
        self.key = key
        self.value = value
        self.revision = revision
    }
}

/// A page of a list, whose entries are all read at one revision.
public struct StorePage: Sendable, Hashable {
    public var entries: [StoreEntry]
    /// The revision at which all entries were read. Watches continue after it, and the next page is read at it.
    public var revision: StoreRevision
    /// The number of entries of the same list after the last one of this page.
    public var remaining: Int

    public init(entries: [StoreEntry], revision: StoreRevision, remaining: Int) {
        self.entries = entries
        self.revision = revision
        self.remaining = remaining
    }
}

/// Whether what was read from a store may still be used.
public struct StoreFreshness: Sendable, Hashable {
    /// The longest time for which a change may go unnoticed.
    public static let maximumLag = Duration.milliseconds(500)

    /// The revision up to which the answer holds. A read that starts afterwards sees at least this revision.
    public var revision: StoreRevision
    /// `false` also if the store does not know.
    public var isUnchanged: Bool
}

/// The state that a put relies on.
public enum StoreExpectation: Sendable, Hashable {
    /// The key does not exist.
    case absent
    /// The key does not exist, and another key still has the value that this revision stored. For an object that is
    /// created inside another one.
    case absentWhile(StoreKey, StoreRevision)
    /// The key exists, and this revision stored its value.
    case revision(StoreRevision)
}

/// The outcome of a write.
public enum StoreOutcome: Sendable, Hashable {
    /// The write is durable. No other write has its revision.
    case committed(StoreRevision)
    /// The key was in another state, and nothing was written. `current` is the entry found there, if any.
    case mismatch(current: StoreEntry?)
}

/// An event delivered by a watch.
public enum StoreEvent: Sendable, Hashable {
    /// A value was stored. `previous` is the entry that it replaced; `nil` if the key is new.
    case put(StoreEntry, previous: StoreEntry?)
    /// The object was removed by the write of this revision. `last` is the object as it was before.
    case delete(revision: StoreRevision, last: StoreEntry)
    /// Every change up to this revision has been delivered. Sent only to a watch that requested it with
    /// ``StoreWatch/requestProgress()``.
    case progress(StoreRevision)

    /// The key that changed; `nil` for `progress`.
    public var key: StoreKey? {
        switch self {
        case .put(let entry, _): entry.key
        case .delete(_, let last): last.key
        case .progress: nil
        }
    }

    public var revision: StoreRevision {
        switch self {
        case .put(let entry, _): entry.revision
        case .delete(let revision, _): revision
        case .progress(let revision): revision
        }
    }
}
