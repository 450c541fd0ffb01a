import APIMachinery
import ControlLoop
import CorbelAPI

/// A model of an API server: its objects, the log that watches read, and its checks on writes.
struct SimulatedAPIServer {
    /// One entry of the log.
    private struct Change {
        var revision: Int
        var kind: GroupKind
        var event: WatchEvent
    }

    /// The number of changes that the log keeps; a watch that is further behind lists again.
    private static let logLimit = 4096

    let name: String
    private(set) var snapshot = Snapshot()
    private(set) var revision = 0
    /// The revision at which an object of a kind last changed.
    private var revisions: [GroupKind: Int] = [:]
    /// The kinds that have changed since the last `popChangedKinds()`.
    private var changedKinds: [GroupKind] = []
    private var log: [Change] = []
    /// Watches from before this revision get a 410 response.
    private(set) var compacted = 0
    private var created = 0
    /// The dependents of each owner, by the owner's UID.
    private var dependents: [String: Set<ObjectKey>] = [:]

    init(_ name: String) { self.name = name }

    func get<Kind: TypedResource>(_ kind: Kind.Type, namespace: String = "", name: String) -> Kind? {
        snapshot.get(kind, namespace: namespace, name: name)
    }

    /// Returns the changes after `cursors`, in order. A kind whose cursor precedes `compacted` gets an `expired` event.
    func changes(after cursors: [GroupKind: Int]) -> [(kind: GroupKind, event: WatchEvent)] {
        let expired = cursors.filter { $0.value < compacted }.keys.sorted().map { ($0, WatchEvent.expired) }
        guard let least = cursors.values.filter({ $0 >= compacted }).min() else { return expired }
        let start = firstIndex(after: least)
        let newer = log[start...].filter { change in
            cursors[change.kind].map { $0 >= compacted && change.revision > $0 } ?? false
        }
        return expired + newer.map { ($0.kind, $0.event) }
    }

    private func firstIndex(after revision: Int) -> Int {
        var (low, high) = (0, log.count)
        while low < high {
            let middle = (low + high) / 2
            if log[middle].revision > revision { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// Clears the log, so that every watch that is behind has to list again.
    mutating func compact() {
        log = []
        compacted = revision
    }

    /// Returns the server that replaces this one after a restore from `backup`. Its log is empty, so every client lists
    /// again.
    func restored(from backup: SimulatedAPIServer) -> SimulatedAPIServer {
        var new = backup
        new.revision = revision + 1_000_000
        // New objects must not reuse the UIDs of those that are lost.
        new.created = created
        let kinds = Set(revisions.keys).union(backup.revisions.keys)
        new.revisions = Dictionary(uniqueKeysWithValues: kinds.map { ($0, new.revision) })
        new.changedKinds = kinds.sorted()
        new.compact()
        return new
    }

    // MARK: Storing

    /// Stores spec and status without the checks of ``perform(_:now:)``. The models of users and of Kubernetes write
    /// this way.
    mutating func put(_ object: some Resource, now: Timestamp) {
        var stored = Unstructured(object)
        if let present = snapshot[stored.key] {
            stored.uid = present.uid
            stored.generation = present.generation + (stored.spec != present.spec ? 1 : 0)
        } else {
            created += 1
            stored.uid = "\(name)-\(created)"
            stored.generation = 1
            stored.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
        }
        _ = store(stored)
    }

    /// Modifies an object and stores it with ``put(_:now:)``, unless it is missing or unchanged.
    mutating func change<Kind: TypedResource>(
        _ kind: Kind.Type, namespace: String = "", name: String, now: Timestamp, _ body: (inout Kind) -> Void
    ) {
        guard var object = get(kind, namespace: namespace, name: name) else { return }
        let before = object
        body(&object)
        if object != before { put(object, now: now) }
    }

    private mutating func store(_ object: Unstructured) -> Unstructured {
        var stored = object
        revision += 1
        stored.resourceVersion = String(revision)
        let key = stored.key
        let before = snapshot[key]
        if before?.json["metadata", "ownerReferences"] != stored.json["metadata", "ownerReferences"] {
            for owner in before?.ownerReferences ?? [] { dependents[owner.uid]?.remove(key) }
            for owner in stored.ownerReferences { dependents[owner.uid, default: []].insert(key) }
        }
        snapshot.insert(stored, at: key)
        append(key.kind, .stored(stored))
        return stored
    }

    /// Returns the revision at which an object of a kind last changed; 0 if there never was one.
    func revision(of kind: GroupKind) -> Int { revisions[kind] ?? 0 }

    var hasChanged: Bool { !changedKinds.isEmpty }

    /// Returns the kinds that have changed since the last call.
    mutating func popChangedKinds() -> [GroupKind] {
        if changedKinds.isEmpty { return [] }
        defer { changedKinds = [] }
        return changedKinds
    }

    private mutating func append(_ kind: GroupKind, _ event: WatchEvent) {
        revisions[kind] = revision
        if !changedKinds.contains(kind) { changedKinds.append(kind) }
        log.append(Change(revision: revision, kind: kind, event: event))
        guard log.count > Self.logLimit else { return }
        log.removeFirst(Self.logLimit / 2)
        compacted = (log.first?.revision ?? revision + 1) - 1
    }

    // MARK: Writing

    /// Performs a write with the checks that a real server makes, and returns the object as stored.
    mutating func perform(_ mutation: Mutation, now: Timestamp) throws(StatusError) -> Unstructured? {
        switch mutation {
        case .create(let object): return try create(object, now: now)
        case .update(let object): return try update(object, now: now)
        case .updateStatus(let object): return try updateStatus(object)
        case .delete(let key, let uid, let version): try delete(key, uid: uid, version: version, now: now)
        case .orphan(let key, let uid, let version): try orphan(key, uid: uid, version: version, now: now)
        case .remove(let key): try remove(key, now: now)
        case .evict(let key, let uid): try evict(key, uid: uid, now: now)
        case .applyManifest(let manifest, _, _): return apply(manifest, now: now)
        case .event: break
        }
        return nil
    }

    private mutating func create(_ object: Unstructured, now: Timestamp) throws(StatusError) -> Unstructured? {
        guard snapshot[object.key] == nil else { throw StatusError(.alreadyExists, "\(object.key) already exists") }
        var new = object
        // Status is a subresource: a create never writes it.
        new.json["status"] = nil
        put(new, now: now)
        let stored = snapshot[object.key]
        // The garbage collector also deletes an object that is created after its owner was deleted.
        if let stored, isOrphaned(stored) { delete(stored, now: now) }
        return stored
    }

    private func isOrphaned(_ object: Unstructured) -> Bool {
        let owners = object.ownerReferences
        return !owners.isEmpty
            && owners.allSatisfy { owner in
                [object.namespace, ""].allSatisfy { namespace in
                    snapshot[ObjectKey(owner.groupKind, namespace: namespace, name: owner.name)]?.uid != owner.uid
                }
            }
    }

    private func present(_ object: Unstructured) throws(StatusError) -> Unstructured {
        guard let present = snapshot[object.key] else { throw StatusError(.notFound, "\(object.key) not found") }
        let isSame = object.uid.isEmpty || present.uid == object.uid
        guard isSame, object.resourceVersion.isEmpty || present.resourceVersion == object.resourceVersion else {
            throw StatusError(.conflict, "\(object.key) has been modified")
        }
        return present
    }

    private mutating func update(_ object: Unstructured, now: Timestamp) throws(StatusError) -> Unstructured? {
        let before = try present(object)
        var updated = object
        updated.json["status"] = before.json["status"]
        if before.isDeleting {
            updated.json["metadata", "deletionTimestamp"] = before.json["metadata", "deletionTimestamp"]
            guard Set(updated.finalizers).isSubset(of: before.finalizers) else {
                throw StatusError(.invalid, "\(object.key) is being deleted, and accepts no new finalizers")
            }
        }
        if updated == before { return before }
        if updated.spec != before.spec { updated.generation = before.generation + 1 }
        if updated.isDeleting, updated.finalizers.isEmpty {
            collect(updated, now: now)
            return nil
        }
        return store(updated)
    }

    private mutating func updateStatus(_ object: Unstructured) throws(StatusError) -> Unstructured? {
        let before = try present(object)
        var updated = before
        updated.json["status"] = object.json["status"]
        return updated == before ? before : store(updated)
    }

    private mutating func delete(
        _ key: ObjectKey, uid: String, version: String, now: Timestamp
    ) throws(StatusError) {
        guard let object = snapshot[key] else { throw StatusError(.notFound, "\(key) not found") }
        guard object.uid == uid, version.isEmpty || object.resourceVersion == version else {
            throw StatusError(.conflict, "\(key) has been modified")
        }
        delete(object, now: now)
    }

    private mutating func orphan(_ key: ObjectKey, uid: String, version: String, now: Timestamp) throws(StatusError) {
        guard snapshot[key]?.resourceVersion == version else { throw StatusError(.conflict, "\(key) has changed") }
        for dependent in (dependents[uid] ?? []).sorted() {
            guard var object = snapshot[dependent] else { continue }
            object.ownerReferences.removeAll { $0.uid == uid }
            _ = store(object)
        }
        try delete(key, uid: uid, version: version, now: now)
    }

    private mutating func remove(_ key: ObjectKey, now: Timestamp) throws(StatusError) {
        delete(key, now: now)
        if snapshot[key] != nil { throw StatusError(.conflict, "\(key) is being deleted") }
    }

    /// Removes an object, or sets `deletionTimestamp` if it has finalizers or is a pod that its kubelet has to stop.
    private mutating func delete(_ object: Unstructured, now: Timestamp) {
        let awaitsKubelet = object.groupKind == Pod.groupKind && Pod(object).nodeName != nil
        if object.finalizers.isEmpty, !awaitsKubelet { return collect(object, now: now) }
        guard !object.isDeleting else { return }
        var marked = object
        marked.json["metadata", "deletionTimestamp"] = .string(now.rfc3339)
        _ = store(marked)
    }

    /// Removes an object, and the dependents that have no other owner (the garbage collector, without delay).
    private mutating func collect(_ object: Unstructured, now: Timestamp) {
        revision += 1
        var gone = object
        gone.resourceVersion = String(revision)
        snapshot.remove(object.key)
        for owner in object.ownerReferences { dependents[owner.uid]?.remove(object.key) }
        append(object.groupKind, .deleted(gone))
        for key in (dependents.removeValue(forKey: object.uid) ?? []).sorted() {
            if let dependent = snapshot[key], isOrphaned(dependent) { delete(dependent, now: now) }
        }
    }

    private mutating func evict(_ key: ObjectKey, uid: String, now: Timestamp) throws(StatusError) {
        guard let pod = snapshot[key], pod.uid == uid else { throw StatusError(.notFound, "\(key) not found") }
        for budget in snapshot.list(PodDisruptionBudget.self) where budget.covers(Pod(pod)) && budget.counts(Pod(pod)) {
            guard budget.disruptionsAllowed > 0 else {
                throw StatusError(.tooManyRequests, "the PodDisruptionBudget \(budget.name) allows no disruption")
            }
            var spent = budget
            spent.json["status", "disruptionsAllowed"] = JSONValue(budget.disruptionsAllowed - 1)
            put(spent, now: now)
        }
        delete(pod, now: now)
    }

    /// Deletes an object without preconditions.
    mutating func delete(_ key: ObjectKey, now: Timestamp) {
        if let object = snapshot[key] { delete(object, now: now) }
    }

    /// Removes an object immediately, as a kubelet does once a pod has stopped.
    mutating func forceDelete(_ key: ObjectKey, now: Timestamp) {
        if let object = snapshot[key] { collect(object, now: now) }
    }

    private mutating func apply(_ manifest: Unstructured, now: Timestamp) -> Unstructured? {
        guard let present = snapshot[manifest.key] else {
            put(manifest, now: now)
            return snapshot[manifest.key]
        }
        let merged = Unstructured(json: present.json.merging(manifest.json))
        if merged == present { return present }
        put(merged, now: now)
        return snapshot[manifest.key]
    }
}

extension JSONValue {
    fileprivate func merging(_ other: JSONValue) -> JSONValue {
        guard let fields = other.objectValue, objectValue != nil else { return other }
        var merged = self
        for field in fields { merged[field.key] = merged[field.key]?.merging(field.value) ?? field.value }
        return merged
    }
}
