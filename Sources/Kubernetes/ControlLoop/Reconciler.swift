public import CorbelAPI

/// A write that a reconciler requests. Most carry the state that the decision was based on: a create requires that
/// the name is free, an update or deletion that the object still has its resourceVersion. Otherwise the write fails,
/// and the reconciler decides again.
public enum Mutation: Sendable, Hashable {
    case create(Unstructured)
    /// Writes everything but the status.
    case update(Unstructured)
    case updateStatus(Unstructured)
    /// Requests the deletion of exactly this object.
    case delete(ObjectKey, uid: String, resourceVersion: String)
    /// Requests the deletion of exactly this object, without the objects that it owns.
    case orphan(ObjectKey, uid: String, resourceVersion: String)
    /// Deletes whichever object has this name. Succeeds once the object is gone, and fails with a conflict while
    /// finalizers hold it.
    case remove(ObjectKey)
    /// Requests the eviction of exactly this pod (`policy/v1` Eviction), which a PodDisruptionBudget may refuse. Status
    /// 429 is not a failure: the pod still exists, and the reconciler sees that.
    case evict(ObjectKey, uid: String)
    /// Server-side apply of a manifest. It carries no resourceVersion: it asserts the fields that `fieldManager` owns
    /// and takes them over from any other manager (`force`). `secrets` are the values in it that no message may show.
    case applyManifest(Unstructured, fieldManager: String, secrets: [String] = [])
    /// Records an event for users (`events.k8s.io`).
    case event(EventDraft)
}

extension Mutation {
    /// The object that the write changes; `nil` for an event, which no decision depends on.
    public var target: ObjectKey? {
        switch self {
        case .create(let object), .update(let object), .updateStatus(let object), .applyManifest(let object, _, _):
            object.key
        case .delete(let key, _, _), .orphan(let key, _, _), .remove(let key), .evict(let key, _): key
        case .event: nil
        }
    }

    /// Whether the write is independent of every other write for which this is `true`.
    var isIndependent: Bool {
        switch self {
        case .applyManifest, .remove, .evict: true
        case .create, .update, .updateStatus, .delete, .orphan, .event: false
        }
    }
}

/// An event about an object, without its name and time.
public struct EventDraft: Sendable, Hashable {
    public enum Level: String, Sendable, Hashable {
        case normal = "Normal"
        case warning = "Warning"
    }

    public var about: ObjectKey
    /// The object's API version, such as `corbel.dev/v1alpha1`.
    public var apiVersion: String
    public var uid: String
    public var level: Level
    public var reason: String
    public var message: String

    public init(about object: some Resource, _ level: Level = .normal, reason: String, message: String) {
        about = object.key
        apiVersion = object.apiVersion
        uid = object.uid
        self.level = level
        self.reason = reason
        self.message = message
    }
}

/// Why a reconcile could not finish: what it waits for, on which object, since when, and what ends the wait. Every wait
/// shown to users has all four.
public struct Wait: Sendable, Hashable {
    public var reason: WaitReason
    /// What the reconciler waits for, as a sentence.
    public var message: String
    /// The object that the reconciler waits for.
    public var on: ObjectKey?
    /// When the wait began, if known.
    public var since: Timestamp?
    /// What would end the wait, as a sentence that a user can act on.
    public var unblockedBy: String

    public init(
        _ reason: WaitReason, _ message: String, on: ObjectKey? = nil, since: Timestamp? = nil, unblockedBy: String
    ) {
        self.reason = reason
        self.message = message
        self.on = on
        self.since = since
        self.unblockedBy = unblockedBy
    }
}

/// The result of a reconcile.
public struct Outcome: Sendable, Hashable {
    public var mutations: [Mutation]
    public var waits: [Wait]
    /// When to reconcile again even if nothing changes.
    public var requeueAfter: Duration?
    /// The kinds to list again after the writes, before the object is reconciled again. Each kind has a watch of its
    /// own, so the cache may have a write, and lack earlier changes to other kinds.
    public var relists: Set<GroupKind>

    public init(
        _ mutations: [Mutation] = [], waits: [Wait] = [], requeueAfter: Duration? = nil, relists: Set<GroupKind> = []
    ) {
        self.mutations = mutations
        self.waits = waits
        self.requeueAfter = requeueAfter
        self.relists = relists
    }

    public static let done = Outcome()
}

/// The changes to objects of a kind that can change a decision. Creations and deletions always count, except with
/// `matching`, whose closure is also called for those.
public enum ChangePredicate: Sendable {
    case any
    /// All changes except those to these fields of the status and to metadata that only the server writes.
    case ignoring(status: [String])
    /// Changes to the desired state, and to the parts of the status that the closure returns.
    case spec(andStatus: @Sendable (Unstructured) -> [JSONValue?])
    case matching(@Sendable (CacheChange) -> Bool)

    /// Changes to the desired state: the spec, the metadata and every other field but the status.
    public static let spec = ChangePredicate.spec { _ in [] }
}

/// Another kind whose changes wake a reconciler.
public struct WatchedKind: Sendable {
    public var kind: GroupKind
    /// Returns the primary objects that a change to this object affects.
    public var affects: @Sendable (Unstructured, Snapshot) -> [ObjectKey]
    public var predicate: ChangePredicate

    public init(
        _ kind: GroupKind, predicate: ChangePredicate = .any,
        affects: @escaping @Sendable (Unstructured, Snapshot) -> [ObjectKey]
    ) {
        self.kind = kind
        self.predicate = predicate
        self.affects = affects
    }
}

/// A pure controller: reads the current state and returns what to write.
///
/// It is level-triggered: `key` is only a name, and the outcome depends on the snapshot and the time alone. It may be
/// called at any time and any number of times. Once its writes are in the snapshot, it requests no more.
public protocol Reconciler: Sendable {
    /// A name for logs and metrics, such as `edge-control-plane`.
    var name: String { get }
    /// The kind that it reconciles.
    var primary: GroupKind { get }
    /// The changes to a primary object that wake the reconciler, whoever made them. Changes by reconcilers of the
    /// same ``ControllerStateMachine`` wake it only if they are among these.
    var predicate: ChangePredicate { get }
    /// The changes that also wake it when another client made them: those to what it reads and to what it writes, so
    /// that it corrects a status that a user has damaged.
    var predicateForOthers: ChangePredicate { get }
    /// The other kinds that wake it. Everything that `reconcile` reads is of the primary kind or listed here.
    var watches: [WatchedKind] { get }
    /// The index that it reads, if any. It may then read the kinds and blobs of the index too.
    var watchedIndex: WatchedIndex? { get }

    /// Returns the primary objects to reconcile again when the waits of another reconciler at one of its objects
    /// change. Reconcilers that read `Snapshot.waits` implement this.
    func objectsToWake(forWaitsAt key: ObjectKey, in snapshot: Snapshot) -> [ObjectKey]

    /// The delay between the first wake-up for an object and its reconcile, so that a burst of changes is handled once.
    var batchPeriod: Duration { get }

    func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome
}

extension Reconciler {
    public var predicate: ChangePredicate { .any }
    public var predicateForOthers: ChangePredicate { .any }
    public var watchedIndex: WatchedIndex? { nil }
    public func objectsToWake(forWaitsAt _: ObjectKey, in _: Snapshot) -> [ObjectKey] { [] }
    public var batchPeriod: Duration { .zero }
}
