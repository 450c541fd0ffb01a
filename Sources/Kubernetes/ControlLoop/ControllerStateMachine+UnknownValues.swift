import CorbelAPI

// No reconciler decides on an object with a value that it would misread, or on an object that depends on one.
extension ControllerStateMachine {
    /// Corbel's own kinds. Kubernetes and Cluster API may add values to theirs at any time.
    private static let knownValues: [GroupKind: KnownValues] = Dictionary(
        uniqueKeysWithValues: ResourceRegistry.hub.definitions.compactMap { definition in
            guard !definition.isBuiltIn, definition.group != APIGroup.cluster else { return nil }
            return KnownValues(definition.schema).map { (definition.groupKind, $0) }
        })

    mutating func recordUnknownValue(in change: CacheChange, now: Timestamp) {
        let key = change.object.key
        guard let known = Self.knownValues[key.kind] else { return }
        let problem = change.new.flatMap { known.problem(in: $0.json) }
        guard problem != unknownValues[key] else { return }
        unknownValues[key] = problem
        // A reconciler's predicate may ignore the field.
        for held in heldKeys.sorted() {
            if let index = reconcilers.firstIndex(where: { $0.name == held.reconciler }) {
                wake(held.key, of: index, now: now)
            }
        }
        heldKeys = []
    }

    /// Returns the outcome that takes the place of a decision; `nil` if the reconciler can read all that it needs.
    mutating func hold(_ key: ObjectKey, of reconciler: any Reconciler) -> Outcome? {
        for (cause, problem) in unknownValues.sorted(by: { $0.key < $1.key }) {
            guard let object = cache.snapshot[cause] else { continue }
            let affected = reconciler.watches.filter { $0.kind == cause.kind }.flatMap {
                $0.affects(object, cache.snapshot)
            }
            guard cause == key || affected.contains(key) else { continue }
            let waits = cache.snapshot.waits.waits[reconciler.name]?[key] ?? []
            guard heldKeys.insert(WorkKey(reconciler.name, key)).inserted else { return Outcome(waits: waits) }
            let message =
                "\(reconciler.name) leaves \(key) alone: \(problem); upgrade Corbel, or change the object"
            return Outcome(
                [.event(EventDraft(about: object, .warning, reason: "UnknownValue", message: message))], waits: waits)
        }
        return nil
    }
}
