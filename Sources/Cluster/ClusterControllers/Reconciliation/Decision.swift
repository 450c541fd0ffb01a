public import ControlLoop
public import CorbelAPI

/// The writes and waits that one reconcile pass decides on.
///
/// Enforces three rules for every reconciler: a write that would change nothing is dropped, an object is written at
/// most once (its resourceVersion is valid for one write), and a deletion is requested once.
public struct Decision {
    public private(set) var mutations: [Mutation] = []
    private(set) var waits: [Wait] = []
    private var requeueAfter: Duration?
    private var relists: Set<GroupKind> = []
    private var written: Set<ObjectKey> = []

    public init() {}

    /// Evictions come last: they may fail for hours, which must not hold up anything else.
    public var outcome: Outcome {
        let evictions = mutations.filter(\.isEviction)
        let ordered = evictions.isEmpty ? mutations : mutations.filter { !$0.isEviction } + evictions
        return Outcome(ordered, waits: waits, requeueAfter: requeueAfter, relists: relists)
    }
    var isEmpty: Bool { mutations.isEmpty }

    public mutating func create(_ object: some Resource) { add(.create(Unstructured(object)), to: object.key) }

    /// Writes everything but the status, if anything but the status differs.
    public mutating func update(_ new: some Resource, from old: some Resource) {
        if new.json == old.json { return }
        var wanted = new.json
        wanted["status"] = old.json["status"]
        guard wanted != old.json else { return }
        add(.update(Unstructured(json: wanted)), to: new.key)
    }

    /// Writes the status, if it differs.
    public mutating func updateStatus(_ new: some Resource, from old: some Resource) {
        guard new.json["status"] != old.json["status"] else { return }
        var wanted = old.json
        wanted["status"] = new.json["status"]
        add(.updateStatus(Unstructured(json: wanted)), to: new.key)
    }

    public mutating func delete(_ object: some Resource) {
        guard !object.isDeleting else { return }
        add(.delete(object.key, uid: object.uid, resourceVersion: object.resourceVersion), to: object.key)
    }

    /// Deletes an object, but not the objects that it owns.
    mutating func orphan(_ object: some Resource) {
        guard !object.isDeleting else { return }
        add(.orphan(object.key, uid: object.uid, resourceVersion: object.resourceVersion), to: object.key)
    }

    /// Removes an object before anything else is written under its name.
    mutating func remove(_ key: ObjectKey) { mutations.append(.remove(key)) }

    /// Removes one of Corbel's finalizers. A deleted object disappears with its last finalizer.
    public mutating func removeFinalizer(_ finalizer: String, from object: some Resource) {
        var changed = Unstructured(object)
        changed.finalizers.removeAll { $0 == finalizer }
        update(changed, from: object)
    }

    mutating func evict(_ pod: Pod) { add(.evict(pod.key, uid: pod.uid), to: pod.key) }

    mutating func apply(_ manifest: Unstructured, fieldManager: String, secrets: [String]) {
        add(.applyManifest(manifest, fieldManager: fieldManager, secrets: secrets), to: manifest.key)
    }

    /// Records an event about an earlier write of this decision. Without a write, the event is dropped, because every
    /// reconcile would repeat it.
    public mutating func recordEvent(_ event: EventDraft) {
        if !mutations.isEmpty { mutations.append(.event(event)) }
    }

    public mutating func wait(_ wait: Wait) { waits.append(wait) }
    public mutating func wait(_ more: [Wait]) { waits += more }

    /// Appends the writes of another decision, with its requeue and its relists.
    mutating func add(_ other: Decision, withWaits: Bool = true) {
        for mutation in other.mutations {
            if let key = mutation.target { add(mutation, to: key) } else { mutations.append(mutation) }
        }
        if withWaits { waits += other.waits }
        if let delay = other.requeueAfter { requeue(after: delay) }
        relists.formUnion(other.relists)
    }

    /// Moves the writes of an object before all other writes.
    public mutating func bringForward(_ object: some Resource) {
        let key = object.key
        mutations = mutations.filter { $0.target == key } + mutations.filter { $0.target != key }
    }

    /// Requeues the object after a delay, even if nothing changes. The shortest delay applies.
    public mutating func requeue(after delay: Duration) { requeueAfter = min(requeueAfter ?? delay, delay) }

    /// Requests a new list of `kind` after the writes and before the next reconcile.
    mutating func relist(_ kind: GroupKind) { relists.insert(kind) }

    public func hasWritten(_ object: some Resource) -> Bool { written.contains(object.key) }

    private mutating func add(_ mutation: Mutation, to key: ObjectKey) {
        // A second write would have a stale resourceVersion; the next reconcile makes it.
        guard written.insert(key).inserted else { return }
        mutations.append(mutation)
    }
}

extension Mutation {
    fileprivate var isEviction: Bool { if case .evict = self { true } else { false } }
}
