import CorbelAPI
import ResourceStore
import Synchronization

/// The namespaces known to exist, each with the expectation for writes into it: that the namespace still has the
/// revision at which it was last read.
final class ActiveNamespaces: Sendable {
    private let expectations = Mutex<[String: StoreExpectation]>([:])

    subscript(name: String) -> StoreExpectation? {
        get { expectations.withLock { $0[name] } }
        set { expectations.withLock { $0[name] = newValue } }
    }
}

extension ResourceService {
    /// Rejects the creation of an object in a namespace that does not exist or is being deleted.
    ///
    /// - Returns: The expectation with which to write the object.
    func requireNamespace(
        of object: Unstructured, _ definition: ResourceDefinition, bypassesCache: Bool = false
    ) async throws -> StoreExpectation {
        guard definition.isNamespaced else { return .absent }
        if !bypassesCache, let expectation = namespaces[object.namespace] { return expectation }
        let target = Target(definition: Namespace.definition, namespace: "", name: object.namespace)
        let entry = try await entry(target)
        guard try !entry.decoded().isDeleting else {
            var error = StatusError.forbidden(
                definition.groupResource, object.name,
                "unable to create new content in namespace \(object.namespace) because it is being terminated")
            error.causes = [
                .init(
                    reason: "NamespaceTerminating", message: "namespace \(object.namespace) is being terminated",
                    field: "metadata.namespace")
            ]
            throw error
        }
        let expectation = StoreExpectation.absentWhile(entry.key, entry.revision)
        namespaces[object.namespace] = expectation
        return expectation
    }

    /// Stores a new object. If its namespace is deleted at the same moment, the object is either deleted with the
    /// namespace or not stored.
    func putNew(
        _ object: Unstructured, _ definition: ResourceDefinition, _ context: WriteContext
    ) async throws -> PutResult {
        for attempt in 0..<Self.attempts {
            let expectation = try await requireNamespace(
                of: object, definition, bypassesCache: attempt > 0 || context.isDryRun)
            let result = try await put(object, expecting: expectation, definition, context)
            // If no object with this key exists, the namespace has changed.
            guard case .mismatch(exists: false) = result, definition.isNamespaced else { return result }
        }
        throw StatusError(
            .conflict, "the namespace \(object.namespace) changes too often to create anything in it",
            retryAfter: .seconds(1))
    }
}
