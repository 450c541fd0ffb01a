import CorbelAPI
import Synchronization

/// The kinds whose paths a client knows: those that it was given, and those that it has discovered.
final class ServedKinds: Sendable {
    private struct CacheKey: Hashable {
        var kind: GroupKind
        var version: GroupVersion
    }

    private let given: ResourceRegistry
    let isComplete: Bool
    private let found = Mutex<[CacheKey: ResourceDefinition]>([:])

    /// - Parameter isComplete: Whether there are no other kinds, so that discovery is skipped.
    init(_ given: ResourceRegistry, isComplete: Bool) {
        self.given = given
        self.isComplete = isComplete
    }

    /// Returns the definition of a kind in `version`, or in any version, and calls `discover` if it is not known yet.
    /// Only kinds that were found in a given version are cached. The server may serve the others later, and its
    /// preferred version may change.
    func definition(
        of kind: GroupKind, in version: GroupVersion?, discover: () async throws -> ResourceDefinition
    ) async throws -> ResourceDefinition {
        if let definition = given[kind], isComplete || version == nil || definition.groupVersion == version {
            return definition
        }
        if isComplete { throw StatusError(.notFound, "this client does not know the kind \(kind)") }
        guard let version else { return try await discover() }
        let cacheKey = CacheKey(kind: kind, version: version)
        if let definition = found.withLock({ $0[cacheKey] }) { return definition }
        let definition = try await discover()
        found.withLock { $0[cacheKey] = definition }
        return definition
    }
}
