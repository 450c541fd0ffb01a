public import CorbelAPI

/// What to do with an object after a write was prepared.
public enum WriteOutcome: Sendable, Hashable {
    case store(Unstructured)
    /// The object is being deleted and it has no finalizers left. The value is its last state.
    case remove(Unstructured)
}

/// The life cycle of an object from creation to removal: the metadata that the server maintains, and the
/// rules for every write.
///
/// Source: "API Conventions", section "Metadata", and "Finalizers" of Kubernetes' documentation.
public enum ObjectWriting {
    /// Why a write that is based on an old version of the object is rejected.
    public static let modified =
        "the object has been modified; please apply your changes to the latest version and try again"

    /// Returns a new object with the metadata that the server sets, without the status if the kind
    /// has that subresource.
    ///
    /// - Parameters:
    ///   - namespace: The namespace of the request; empty for kinds that are not namespaced.
    ///   - nameSuffix: The suffix that completes `generateName` if there is no name; lower-case letters and digits.
    /// - Throws: ``StatusError`` of reason `BadRequest` if the object has a resourceVersion or another
    ///   namespace than the request.
    public static func prepareCreate(
        _ object: Unstructured, namespace: String, uid: String, nameSuffix: String, now: Timestamp,
        definition: ResourceDefinition
    ) throws -> Unstructured {
        guard object.resourceVersion.isEmpty else {
            throw StatusError(
                .badRequest, "resourceVersion should not be set on objects to be created", name: object.name)
        }
        var result = try placed(object, in: namespace, definition)
        for name in ServerFields.metadata { result.json["metadata", name] = nil }
        if result.name.isEmpty, let prefix = result.json["metadata", "generateName"]?.stringValue, !prefix.isEmpty {
            // A generated name is never longer than a DNS label, so that it can be the value of a label.
            result.name = prefix.prefix(NameSyntax.labelLimit - nameSuffix.count) + nameSuffix
        }
        result.uid = uid
        result.json["metadata", "creationTimestamp"] = .string(now.rfc3339)
        if definition.hasGeneration { result.generation = 1 }
        if definition.hasStatus { result.json["status"] = nil }
        return result
    }

    private static func placed(
        _ object: Unstructured, in namespace: String, _ definition: ResourceDefinition
    ) throws -> Unstructured {
        guard definition.isNamespaced else { return object }
        guard object.namespace.isEmpty || object.namespace == namespace else {
            throw StatusError(
                .badRequest, "the namespace of the provided object does not match the namespace sent on the request")
        }
        var result = object
        result.namespace = namespace
        return result
    }

    /// Returns `new` as the replacement of `old`, with the metadata that only the server sets, with the old status if
    /// the kind has that subresource, and with the next generation if anything but metadata and status differs.
    ///
    /// Equal to `old` if the write changes nothing. Managed fields remain as in `new`, for
    /// ``ManagedFields`` to process.
    ///
    /// - Throws: ``StatusError``: `Conflict` if `new` is based on another state than `old`, `BadRequest` for another
    ///   name or namespace, `Invalid` if a finalizer is added to an object that is being deleted.
    public static func prepareUpdate(
        from old: Unstructured, to new: Unstructured, definition: ResourceDefinition
    ) throws -> Unstructured {
        try check(Preconditions(replacing: new), of: old, definition: definition)
        var result = try placed(new, in: old.namespace, definition)
        guard result.name == old.name else {
            throw StatusError(
                .badRequest, "the name of the object (\(new.name)) does not match the name on the URL (\(old.name))")
        }
        for name in ServerFields.metadata { result.json["metadata", name] = old.json["metadata", name] }
        if definition.hasStatus { result.json["status"] = old.json["status"] }
        try checkFinalizers(from: old, to: result, definition)
        if definition.hasGeneration, desiredState(of: result) != desiredState(of: old) {
            result.generation = old.generation + 1
        }
        return result
    }

    /// Returns the part of an object whose changes the generation counts. A status with its own subresource is
    /// already the same on both sides.
    private static func desiredState(of object: Unstructured) -> JSONValue {
        var state = object.json
        state["metadata"] = nil
        return state
    }

    private static func checkFinalizers(
        from old: Unstructured, to new: Unstructured, _ definition: ResourceDefinition
    ) throws {
        guard old.isDeleting else { return }
        let known = Set(old.finalizers)
        let added = new.finalizers.filter { !known.contains($0) }
        guard added.isEmpty else {
            let names = added.map { "\"\($0)\"" }.joined(separator: ", ")
            throw StatusError.invalid(
                definition.groupKind, old.name,
                [
                    .forbidden(
                        "metadata.finalizers",
                        "no new finalizers can be added if the object is being deleted, found new finalizers \(names)")
                ])
        }
    }

    /// Returns `old` with only the status of `new`. Built-in kinds also accept labels and annotations this way, and
    /// their clients rely on it.
    ///
    /// - Throws: ``StatusError``: `Conflict` as in ``prepareUpdate(from:to:definition:)``, `NotFound` for kinds
    ///   without that subresource.
    public static func prepareStatusUpdate(
        from old: Unstructured, to new: Unstructured, definition: ResourceDefinition
    ) throws -> Unstructured {
        guard definition.hasStatus else { throw StatusError.notFound(definition.groupResource, old.name) }
        try check(Preconditions(replacing: new), of: old, definition: definition)
        var result = old
        result.json["status"] = new.json["status"]
        guard definition.isBuiltIn else { return result }
        // The labels of a certificate request select who handles it, so the handler must not change them.
        for field in definition.hasApprovalSubresource ? ["annotations"] : ["annotations", "labels"] {
            result.json["metadata", field] = new.json["metadata", field]
        }
        return result
    }

    /// Returns whether to store a prepared object or to remove it with this write.
    public static func outcome(of object: Unstructured) -> WriteOutcome {
        object.isDeleting && !hasFinalizers(object) ? .remove(object) : .store(object)
    }

    /// Whether the object has finalizers. A namespace has further ones in its spec, which block its removal until it is
    /// empty.
    private static func hasFinalizers(_ object: Unstructured) -> Bool {
        let isNamespace = object.groupKind == Namespace.groupKind
        let contentFinalizers = isNamespace ? object.json["spec", "finalizers"]?.arrayValue ?? [] : []
        return !object.finalizers.isEmpty || !contentFinalizers.isEmpty
    }

    /// Returns the result of a request to delete the object: it is removed, or marked as being deleted until its
    /// finalizers are gone.
    ///
    /// Equal to the stored object if it is already being deleted and the request adds nothing.
    ///
    /// - Throws: ``StatusError`` of reason `Conflict` if a precondition does not hold.
    public static func prepareDelete(
        _ old: Unstructured, options: DeleteOptions, now: Timestamp, definition: ResourceDefinition
    ) throws -> WriteOutcome {
        try check(options.preconditions, of: old, definition: definition)
        var result = old
        if let policy = options.propagationPolicy {
            result.finalizers = PropagationPolicy.finalizers(old.finalizers, for: policy)
        }
        if old.isDeleting { return outcome(of: result) }
        guard hasFinalizers(result) else { return .remove(result) }
        result.json["metadata", "deletionTimestamp"] = .string(now.rfc3339)
        result.json["metadata", "deletionGracePeriodSeconds"] = 0
        if definition.hasGeneration { result.generation = old.generation + 1 }
        return .store(result)
    }

    /// Checks that a write is meant for this object in its current state.
    ///
    /// - Throws: ``StatusError`` of reason `Conflict` if it is not.
    public static func check(
        _ preconditions: Preconditions, of object: Unstructured, definition: ResourceDefinition
    ) throws {
        if let uid = preconditions.uid, uid != object.uid {
            throw StatusError.conflict(
                definition.groupResource, object.name,
                "Precondition failed: UID in precondition: \(uid), UID in object meta: \(object.uid)")
        }
        if let version = preconditions.resourceVersion, version != object.resourceVersion {
            throw StatusError.conflict(definition.groupResource, object.name, modified)
        }
    }
}
