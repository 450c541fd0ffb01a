import APIMachinery
import CorbelAPI
import Effects
import ResourceStore

/// The verbs of the Kubernetes API on a store, for requests whose user and target are known.
///
/// Every write is a compare-and-swap on the revision that it was computed from, and is computed again if it loses the
/// race; the rules are pure functions in `APIMachinery`. Objects are stored without their resourceVersion, which is
/// the revision of the write.
final class ResourceService: Sendable {
    let store: any ResourceStore
    let registry: ResourceRegistry
    let plugins: [any AdmissionPlugin]
    let clock: any TimeSource
    let random: any RandomSource
    let shared: SharedEvents
    let namespaces: ActiveNamespaces
    let index: ObjectIndex?

    init(
        store: any ResourceStore, registry: ResourceRegistry, plugins: [any AdmissionPlugin], clock: any TimeSource,
        random: any RandomSource, shared: SharedEvents = SharedEvents(),
        namespaces: ActiveNamespaces = ActiveNamespaces(), index: ObjectIndex? = nil
    ) {
        self.index = index
        self.store = store
        self.registry = registry
        self.plugins = plugins
        self.clock = clock
        self.random = random
        self.shared = shared
        self.namespaces = namespaces
    }

    /// Returns the same service on another store.
    func over(_ store: any ResourceStore) -> ResourceService {
        ResourceService(
            store: store, registry: registry, plugins: plugins, clock: clock, random: random, shared: shared,
            namespaces: namespaces)
    }

    /// The maximum number of attempts for a write that names no resourceVersion.
    static let attempts = 32

    // MARK: Reading

    func get(_ target: Target) async throws -> Unstructured {
        try await entry(target).decoded()
    }

    /// Returns the stored entry of an object.
    func entry(_ target: Target) async throws -> StoreEntry {
        guard let entry = try await store.get(StoreKeys.key(of: target)) else { throw target.notFound }
        return entry
    }

    // MARK: Creating

    func create(_ object: Unstructured, in target: Target, _ context: WriteContext) async throws -> WriteResult {
        let definition = target.definition
        try definition.requireType(object)
        let admitted = try definition.admit(object, context.validation, duplicates: context.duplicateFields)
        for _ in 0..<Self.attempts {
            let prepared = try ObjectWriting.prepareCreate(
                admitted.object, namespace: target.namespace, uid: random.uuid(), nameSuffix: random.nameSuffix(),
                now: clock.now, definition: definition)
            _ = try await requireNamespace(of: prepared, definition)
            let (complete, warnings) = try await admit(prepared, over: nil, definition, context)
            let tracked = track(complete, over: nil, definition, context)
            let result = WriteResult(object: tracked, isCreated: true, warnings: admitted.warnings + warnings)
            switch try await putNew(tracked, definition, context) {
            case .stored(let stored, let entry): return result.with(stored, entry)
            case .mismatch where object.name.isEmpty: continue
            case .mismatch: throw await alreadyExists(prepared, definition)
            }
        }
        throw StatusError(.alreadyExists, "no free name was found for generateName", retryAfter: .seconds(1))
    }

    /// Returns the error for a name that is in use. The message mentions if the existing object is being deleted.
    private func alreadyExists(_ object: Unstructured, _ definition: ResourceDefinition) async -> StatusError {
        let target = Target(definition: definition, namespace: object.namespace, name: object.name)
        var error = target.alreadyExists
        if let existing = try? await get(target), existing.isDeleting {
            error.message = "object is being deleted: \(error.message)"
        }
        return error
    }

    // MARK: Changing

    /// Replaces the object, or the part of it that the context's subresource names.
    func update(_ object: Unstructured, at target: Target, _ context: WriteContext) async throws -> WriteResult {
        try target.definition.requireType(object)
        try target.requireName(of: object)
        let admitted = try target.definition.admit(object, context.validation, duplicates: context.duplicateFields)
        let hasResourceVersion = !object.resourceVersion.isEmpty
        return try await change(target, context, hasResourceVersion: hasResourceVersion) { old in
            Change(object: admitted.object, warnings: admitted.warnings)
        }
    }

    func patch(
        _ body: JSONValue, _ type: PatchType, at target: Target, _ context: WriteContext
    ) async throws -> WriteResult {
        if type == .apply { return try await apply(Unstructured(json: body), at: target, context) }
        let hasResourceVersion = body["metadata", "resourceVersion"]?.stringValue != nil
        return try await change(target, context, hasResourceVersion: hasResourceVersion) { old in
            let patched = try type.patch(old, with: body, definition: target.definition)
            try target.definition.requireType(patched)
            try target.requireName(of: patched)
            let admitted = try target.definition.admit(patched, context.validation, duplicates: context.duplicateFields)
            return Change(object: admitted.object, warnings: admitted.warnings)
        }
    }

    /// Applies a configuration (server-side apply). Creates the object if it does not exist.
    func apply(_ body: Unstructured, at target: Target, _ context: WriteContext) async throws -> WriteResult {
        let definition = target.definition
        try definition.requireType(body)
        var configuration = try definition.admitApplied(body, context.validation, duplicates: context.duplicateFields)
        if configuration.object.name.isEmpty { configuration.object.name = target.name }
        try target.requireName(of: configuration.object)
        let writer = writer(context)
        // The errors that occur if another client creates or deletes the object in the meantime.
        let races = context.subresource.isEmpty ? [target.alreadyExists, target.notFound] : []
        for _ in 0..<Self.attempts {
            do {
                if context.subresource.isEmpty, try await store.get(StoreKeys.key(of: target)) == nil {
                    let applied = try ServerSideApply.apply(
                        configuration.object, to: nil, by: writer, force: context.force, definition: definition)
                    return try await createApplied(applied, at: target, context, warnings: configuration.warnings)
                }
                return try await change(target, context, hasResourceVersion: !body.resourceVersion.isEmpty) { old in
                    let applied = try ServerSideApply.apply(
                        configuration.object, to: old, by: writer, force: context.force, definition: definition)
                    return Change(object: applied, warnings: configuration.warnings, isTracked: true)
                }
            } catch let error as StatusError where races.contains(error) {
                continue
            }
        }
        throw target.modified
    }

    private func createApplied(
        _ applied: Unstructured, at target: Target, _ context: WriteContext, warnings: [String]
    ) async throws -> WriteResult {
        if let error = context.createError { throw error }
        let definition = target.definition
        let prepared = try ObjectWriting.prepareCreate(
            applied, namespace: target.namespace, uid: random.uuid(), nameSuffix: random.nameSuffix(), now: clock.now,
            definition: definition)
        _ = try await requireNamespace(of: prepared, definition)
        var (complete, admissionWarnings) = try await admit(prepared, over: nil, definition, context)
        complete.json["metadata", "managedFields"] = applied.json["metadata", "managedFields"]
        guard case .stored(let stored, let entry) = try await putNew(complete, definition, context) else {
            throw target.alreadyExists
        }
        return WriteResult(object: stored, entry: entry, isCreated: true, warnings: warnings + admissionWarnings)
    }

    /// The result of computing a change to an object.
    struct Change {
        var object: Unstructured
        var warnings: [String] = []
        /// Whether `managedFields` is already up to date.
        var isTracked = false
    }

    /// Computes a change to the current object and stores it. Retries after a concurrent write, unless the client has
    /// named a resourceVersion.
    func change(
        _ target: Target, _ context: WriteContext, hasResourceVersion: Bool, _ body: (Unstructured) throws -> Change
    ) async throws -> WriteResult {
        for _ in 0..<Self.attempts {
            let old = try await get(target)
            let change = try body(old)
            let (object, warnings) = try await complete(change, over: old, target.definition, context)
            let result = WriteResult(object: object, warnings: change.warnings + warnings)
            if object == old { return result }
            switch ObjectWriting.outcome(of: object) {
            case .remove(let last):
                guard try await remove(last, target, context) else { break }
                return WriteResult(object: last, isRemoved: true, warnings: result.warnings)
            case .store(let object):
                let outcome = try await put(object, over: old, target.definition, context)
                if case .stored(let stored, let entry) = outcome { return result.with(stored, entry) }
            }
            if hasResourceVersion { throw target.modified }
        }
        throw target.modified
    }

    /// Returns the object to store: the change, with the fields of the old object that the server controls,
    /// completed, validated and tracked.
    private func complete(
        _ change: Change, over old: Unstructured, _ definition: ResourceDefinition, _ context: WriteContext
    ) async throws -> (Unstructured, [String]) {
        // Apply defaults first, so that leaving out a field with a default does not change the generation.
        let wanted = definition.applyDefaults(to: change.object)
        let prepared =
            context.subresource == "status" || (context.subresource == "approval" && definition.hasApprovalSubresource)
            ? try ObjectWriting.prepareStatusUpdate(from: old, to: wanted, definition: definition)
            : try ObjectWriting.prepareUpdate(from: old, to: wanted, definition: definition)
        var (finished, warnings) = try await admit(prepared, over: old, definition, context)
        if change.isTracked {
            // A status update has kept the old metadata.
            finished.json["metadata", "managedFields"] = change.object.json["metadata", "managedFields"]
            return (finished, warnings)
        }
        return (track(finished, over: old, definition, context), warnings)
    }

    /// Returns the object with the managed fields of an update, which cover only what clients can see.
    private func track(
        _ object: Unstructured, over old: Unstructured?, _ definition: ResourceDefinition, _ context: WriteContext
    ) -> Unstructured {
        var tracked = ManagedFields.trackUpdate(
            from: old?.visible, to: object.visible, by: writer(context), definition: definition)
        if let change = object.lastChange { tracked.lastChange = change }
        return tracked
    }

    /// Applies defaults, admission and validation.
    private func admit(
        _ object: Unstructured, over old: Unstructured?, _ definition: ResourceDefinition, _ context: WriteContext
    ) async throws -> (Unstructured, [String]) {
        // A default that was added to the schema after the object was stored does not count as a change.
        let old = old.map { definition.applyDefaults(to: $0) }
        var request = AdmissionRequest(
            object: definition.applyDefaults(to: object), old: old, subresource: context.subresource,
            user: context.user, now: clock.now, definition: definition, isDryRun: context.isDryRun,
            manager: context.manager)
        // Plugins compute with the values. Only those of Kubernetes' own kinds first have to make an object valid.
        let validated = definition.isBuiltIn ? nil : request.object
        if let validated { try definition.requireValid(validated, old: old) }
        var warnings: [String] = []
        if let value = object.annotation(LastChange.annotation), value != old?.annotation(LastChange.annotation) {
            warnings.append("metadata.annotations[\(LastChange.annotation)] is reserved for the server: remove it")
        }
        for plugin in plugins where plugin.kinds?.contains(definition.groupKind) ?? true {
            request.object = try await plugin.admit(request)
            warnings += await plugin.warnings(request)
        }
        if request.object != validated { try definition.requireValid(request.object, old: old) }
        return (request.object, warnings)
    }

    private func writer(_ context: WriteContext) -> FieldWriter {
        FieldWriter(manager: context.manager, subresource: context.subresource, now: clock.now)
    }

    // MARK: Deleting

    /// Deletes an object, or marks it for deletion.
    ///
    /// - Parameter shouldDelete: Returns whether to delete the object in its current state. If not, it stays as it is.
    func delete(
        _ target: Target, _ options: DeleteOptions, _ context: WriteContext,
        if shouldDelete: (Unstructured) -> Bool = { _ in true }
    ) async throws -> WriteResult {
        try NamespaceAdmission.requireDeletable(target)
        var context = context
        context.isDryRun = context.isDryRun || options.isDryRun
        for _ in 0..<Self.attempts {
            let old = try await get(target)
            guard shouldDelete(old) else { return WriteResult(object: old) }
            let outcome = try ObjectWriting.prepareDelete(
                old, options: options, now: clock.now, definition: target.definition)
            for plugin in plugins where plugin.kinds?.contains(target.definition.groupKind) ?? true {
                try await plugin.admitDeletion(of: old, by: context.user)
            }
            switch outcome {
            case .remove(let last):
                if try await remove(last, target, context) { return WriteResult(object: last, isRemoved: true) }
            case .store(let marked):
                if marked == old { return WriteResult(object: old) }
                let (finished, _) = try await admit(marked, over: old, target.definition, context)
                let outcome = try await put(finished, over: old, target.definition, context)
                if case .stored(let stored, let entry) = outcome {
                    return WriteResult(object: stored, entry: entry)
                }
            }
            if options.preconditions.resourceVersion != nil { throw target.modified }
        }
        throw target.modified
    }

    /// Removes an object from the store if it cannot be read, since no other request could delete it. Returns
    /// `false`, and does nothing, if the object can be read.
    func removeUnreadable(_ target: Target, isDryRun: Bool) async throws -> Bool {
        let key = StoreKeys.key(of: target)
        guard let entry = try await store.get(key) else { throw target.notFound }
        do {
            _ = try entry.decoded()
            return false
        } catch {
            if isDryRun { return true }
            guard case .committed = try await store.delete(key, expecting: entry.revision) else {
                throw target.modified
            }
            return true
        }
    }

    // MARK: The store

    enum PutResult {
        /// The entry is `nil` for a dry run.
        case stored(Unstructured, StoreEntry?)
        case mismatch(exists: Bool)
    }

    /// Stores the object if `old` is still the current one.
    private func put(
        _ object: Unstructured, over old: Unstructured, _ definition: ResourceDefinition, _ context: WriteContext
    ) async throws -> PutResult {
        try await put(object, expecting: .revision(try old.storeRevision), definition, context)
    }

    /// Stores the object. A dry run only checks whether it could.
    func put(
        _ object: Unstructured, expecting expectation: StoreExpectation, _ definition: ResourceDefinition,
        _ context: WriteContext
    ) async throws -> PutResult {
        let key = StoreKeys.key(of: Target(definition: definition, namespace: object.namespace, name: object.name))
        let leavesRoom =
            definition.hasStatus && !definition.isBuiltIn && !context.user.isMaster && context.subresource.isEmpty
        let bytes = try StoredObject.encode(object, definition, leavesRoom: leavesRoom)
        if context.isDryRun {
            let exists = try await store.get(key) != nil
            let isUpdate = if case .revision = expectation { true } else { false }
            return exists == isUpdate ? .stored(object, nil) : .mismatch(exists: exists)
        }
        switch try await store.put(key, bytes, expecting: expectation) {
        case .committed(let revision):
            var stored = object
            stored.resourceVersion = revision.resourceVersion
            return .stored(stored, StoreEntry(key, bytes, revision))
        case .mismatch(let current): return .mismatch(exists: current != nil)
        }
    }

    private func remove(_ object: Unstructured, _ target: Target, _ context: WriteContext) async throws -> Bool {
        if context.isDryRun { return true }
        switch try await store.delete(StoreKeys.key(of: target), expecting: try object.storeRevision) {
        case .committed: return true
        case .mismatch: return false
        }
    }
}

extension Unstructured {
    /// The revision at which the object was read.
    fileprivate var storeRevision: StoreRevision {
        get throws {
            guard let revision = StoreRevision(resourceVersion: resourceVersion) else {
                throw StatusError(
                    .badRequest, "metadata.resourceVersion: \"\(resourceVersion)\" is not a revision of this server")
            }
            return revision
        }
    }
}

extension WriteResult {
    fileprivate func with(_ object: Unstructured, _ entry: StoreEntry?) -> WriteResult {
        var result = self
        result.object = object
        result.entry = entry
        return result
    }
}

extension Target {
    var notFound: StatusError { .notFound(definition.groupResource, name) }

    var alreadyExists: StatusError { .alreadyExists(definition.groupResource, name) }

    var modified: StatusError { .conflict(definition.groupResource, name, ObjectWriting.modified) }

    /// Requires that the name and the namespace in the body match those in the path.
    func requireName(of object: Unstructured) throws {
        guard object.name == name else {
            throw StatusError(
                .badRequest, "the name of the object (\(object.name)) does not match the name on the URL (\(name))")
        }
        guard object.namespace.isEmpty || object.namespace == namespace else {
            throw StatusError(
                .badRequest,
                "the namespace of the object (\(object.namespace)) does not match the namespace on the URL "
                    + "(\(namespace))"
            )
        }
    }
}
