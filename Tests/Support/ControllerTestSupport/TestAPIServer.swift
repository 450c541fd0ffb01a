import APIMachinery
public import ControlLoop
public import CorbelAPI
import Testing

/// An API server as a value, which applies mutations to a snapshot with the checks of a real one.
public struct TestAPIServer: Sendable {
    public enum WriteError: Error, Equatable {
        case conflict(String)
        case exists(String)
        case missing(String)
        case blocked(String)
    }

    public let name: String
    public private(set) var snapshot = Snapshot()
    public private(set) var version = 0
    /// The version at which each kind last changed.
    private var kindVersions: [GroupKind: Int] = [:]
    private var nextUID = 0
    /// The reconcilers' writes in order, without status updates, such as `delete Machine edge-a`.
    public private(set) var log: [String] = []
    public private(set) var events: [EventDraft] = []

    public init(_ name: String) { self.name = name }

    public mutating func clearLog() { log = [] }

    /// Sets `Snapshot.watchedSince`, as the start of a new leader does.
    public mutating func startWatching(at now: Timestamp) { snapshot.watchedSince = now }

    public mutating func perform(_ mutation: Mutation, now: Timestamp) throws {
        switch mutation {
        case .create(let object): try create(object, now: now)
        case .update(let object): try update(object, now: now)
        case .updateStatus(let object): try updateStatus(object)
        case .delete(let key, let uid, let version): try delete(key, uid: uid, version: version, now: now)
        case .orphan(let key, _, _): remove(key)
        case .remove(let key): try remove(key, now: now)
        case .evict(let key, let uid): try evict(key, uid: uid)
        case .applyManifest(let object, _, _): apply(object, now: now)
        case .event(let event): events.append(event)
        }
    }

    /// Stores an object as its owner (a user, an agent, a kubelet) would, without any check.
    public mutating func put(_ object: some Resource, now: Timestamp = Timestamp(seconds: 0)) {
        var stored = Unstructured(object)
        if let present = snapshot[stored.key] {
            stored.uid = present.uid
            let changed = stored.spec != present.spec
            stored.generation = present.generation + (changed ? 1 : 0)
        } else {
            nextUID += 1
            stored.uid = stored.uid.isEmpty ? "\(name)-\(nextUID)" : stored.uid
            // Kinds without a spec have no generation.
            stored.generation = [ConfigMap.groupKind, Secret.groupKind].contains(stored.groupKind) ? 0 : 1
            stored.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
        }
        store(stored)
    }

    public mutating func remove(_ key: ObjectKey) {
        snapshot.remove(key)
        version += 1
        kindVersions[key.kind] = version
    }

    /// Sets the responses to the queries, as a poll does.
    mutating func poll(_ queries: Set<ObjectQuery>) {
        snapshot.polls = [:]
        for query in queries {
            guard let log = query.log else { continue }
            snapshot.polls[query] = .success([Unstructured(json: ["log": .string("the log of \(log.container)\n")])])
        }
        for query in queries where query.isList {
            let selector = try? LabelSelector(parsing: query.labelSelector)
            let all = snapshot.list(query.key.kind, namespace: query.key.namespace.isEmpty ? nil : query.key.namespace)
            snapshot.polls[query] = .success(all.filter { selector?.matches($0.labels) == true })
        }
    }

    /// Records what a reconciler waits for. Returns whether that has changed.
    public mutating func record(_ waits: [Wait], of reconciler: String, at key: ObjectKey) -> Bool {
        snapshot.record(waits, of: reconciler, at: key)
    }

    public func hasChanged(_ kinds: [GroupKind], since version: Int) -> Bool {
        kinds.contains { kindVersions[$0] ?? 0 > version }
    }

    public func get<Kind: TypedResource>(_ kind: Kind.Type, _ name: String) -> Kind? {
        snapshot.get(kind, namespace: kind.definition.isNamespaced ? "site" : "", name: name)
    }

    /// Changes an object as its owner would.
    public mutating func change<Kind: TypedResource>(_ kind: Kind.Type, _ name: String, _ body: (inout Kind) -> Void) {
        guard var object = get(kind, name) else { return }
        let before = object
        body(&object)
        if object != before { put(object) }
    }

    private mutating func store(_ object: Unstructured) {
        var stored = object
        version += 1
        kindVersions[stored.groupKind] = version
        stored.resourceVersion = String(version)
        snapshot.insert(stored)
    }

    private mutating func create(_ object: Unstructured, now: Timestamp) throws {
        guard snapshot[object.key] == nil else { throw WriteError.exists(object.key.description) }
        precondition(
            object.resourceVersion.isEmpty && object.uid.isEmpty, "\(object.key) has an identity before it is created")
        appendToLog("create", object)
        check(object, nil)
        var created = object
        // Status is a subresource: a create never writes it.
        created.json["status"] = nil
        put(created, now: now)
    }

    private func present(_ object: Unstructured) throws -> Unstructured {
        guard let present = snapshot[object.key] else { throw WriteError.missing(object.key.description) }
        guard present.resourceVersion == object.resourceVersion, present.uid == object.uid else {
            throw WriteError.conflict(object.key.description)
        }
        return present
    }

    private mutating func update(_ object: Unstructured, now: Timestamp) throws {
        let before = try present(object)
        var updated = object
        updated.json["status"] = before.json["status"]
        precondition(updated != before, "an update of \(object.key) changes nothing")
        if updated.spec != before.spec { updated.generation = before.generation + 1 }
        appendToLog("update", object)
        check(updated, before)
        if updated.isDeleting, updated.finalizers.isEmpty { return deleteWithDependents(updated) }
        store(updated)
    }

    private mutating func updateStatus(_ object: Unstructured) throws {
        var updated = try present(object)
        precondition(
            updated.json["status"] != object.json["status"], "a status update of \(object.key) changes nothing")
        let before = updated
        updated.json["status"] = object.json["status"]
        check(updated, before)
        store(updated)
    }

    /// Records an issue if an object does not match the schema of its kind, since a real server would reject it.
    private func check(_ object: Unstructured, _ before: Unstructured?) {
        let registry = name == "hub" ? ResourceRegistry.hub : .site
        guard let definition = registry[object.groupKind] else { return }
        let problems = definition.schema.validate(
            definition.applyDefaults(to: object).json, old: before?.json, at: "")
        if !problems.isEmpty { Issue.record("\(name) rejects \(object.key): \(problems)") }
    }

    private mutating func delete(_ key: ObjectKey, uid: String, version: String, now: Timestamp) throws {
        guard var object = snapshot[key] else { throw WriteError.missing(key.description) }
        guard object.uid == uid, object.resourceVersion == version else { throw WriteError.conflict(key.description) }
        appendToLog("delete", object)
        if object.finalizers.isEmpty { return deleteWithDependents(object) }
        object.json["metadata", "deletionTimestamp"] = .string(now.rfc3339)
        store(object)
    }

    private mutating func remove(_ key: ObjectKey, now: Timestamp) throws {
        guard let object = snapshot[key] else { return }
        if !object.isDeleting { try delete(key, uid: object.uid, version: object.resourceVersion, now: now) }
        if snapshot[key] != nil { throw WriteError.blocked(key.description) }
    }

    /// Deletes an object and its dependents, as the garbage collector does, but without delay.
    private mutating func deleteWithDependents(_ object: Unstructured) {
        remove(object.key)
        let owned = snapshot.allObjects.filter { $0.ownerReferences.contains { $0.uid == object.uid } }
        for dependent in owned where dependent.finalizers.isEmpty { deleteWithDependents(dependent) }
        for var dependent in owned where !dependent.finalizers.isEmpty && !dependent.isDeleting {
            dependent.json["metadata", "deletionTimestamp"] = "2026-01-01T00:00:00Z"
            store(dependent)
        }
    }

    private mutating func evict(_ key: ObjectKey, uid: String) throws {
        guard let pod = snapshot[key], pod.uid == uid else { throw WriteError.missing(key.description) }
        for var budget in snapshot.list(PodDisruptionBudget.self, namespace: key.namespace) {
            let labels = budget.spec["selector", "matchLabels"]?.stringMap ?? [:]
            guard labels.allSatisfy({ pod.labels[$0.key] == $0.value }), budget.counts(Pod(pod)) else { continue }
            let allowed = budget.json["status", "disruptionsAllowed"]?.intValue ?? 0
            guard allowed > 0 else { throw WriteError.blocked(budget.name) }
            budget.json["status", "disruptionsAllowed"] = JSONValue(allowed - 1)
            put(budget)
        }
        appendToLog("evict", pod)
        remove(key)
    }

    private mutating func apply(_ manifest: Unstructured, now: Timestamp) {
        appendToLog("apply", manifest)
        guard let present = snapshot[manifest.key] else { return put(manifest, now: now) }
        put(Unstructured(json: present.json.merging(manifest.json)), now: now)
    }

    private mutating func appendToLog(_ verb: String, _ object: Unstructured) {
        log.append("\(verb) \(object.kind) \(object.name)")
    }
}

extension Snapshot {
    /// Every object of the kinds that the tests use.
    public var allObjects: [Unstructured] {
        let kinds =
            PivotKinds.all + [
                EdgeCluster.groupKind, EdgeHost.groupKind, ClusterRevision.groupKind, ClusterUpdate.groupKind,
                Node.groupKind,
                Pod.groupKind, ConfigMap.groupKind, Deployment.groupKind, EtcdSnapshot.groupKind,
            ]
        return kinds.flatMap { list($0) }
    }
}

public enum PivotKinds {
    public static let all: [GroupKind] = [
        Cluster.groupKind, HostCluster.groupKind, EdgeControlPlane.groupKind, MachineDeployment.groupKind,
        MachineSet.groupKind, MachineHealthCheck.groupKind, Machine.groupKind, HostMachine.groupKind,
        HostConfig.groupKind,
        Secret.groupKind,
    ]
}

extension JSONValue {
    fileprivate func merging(_ other: JSONValue) -> JSONValue {
        guard let fields = other.objectValue, objectValue != nil else { return other }
        var merged = self
        for field in fields { merged[field.key] = merged[field.key]?.merging(field.value) ?? field.value }
        return merged
    }
}
