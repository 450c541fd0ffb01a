import CorbelAPI
import Synchronization

/// The kinds whose paths a client knows: those that it was given, and those that it has requested from its server.
final class ServedKinds: Sendable {
    private struct Asked: Hashable {
        var kind: GroupKind
        var version: GroupVersion
    }

    private let given: ResourceRegistry
    let isComplete: Bool
    private let found = Mutex<[Asked: ResourceDefinition]>([:])

    /// - Parameter isComplete: Whether there are no other kinds, so that the server need not be asked.
    init(_ given: ResourceRegistry, isComplete: Bool) {
        self.given = given
        self.isComplete = isComplete
    }

    /// Returns the definition of a kind in `version`, or in any version, and asks the server if it is not known yet.
    /// Only kinds that were found in a given version are cached. The server may serve the others later, and another
    /// version may take the place of the one that it prefers.
    func definition(
        of kind: GroupKind, in version: GroupVersion?, asking: () async throws -> ResourceDefinition
    ) async throws -> ResourceDefinition {
        if let definition = given[kind], isComplete || version == nil || definition.groupVersion == version {
            return definition
        }
        if isComplete { throw StatusError(.notFound, "this client does not know the kind \(kind)") }
        guard let version else { return try await asking() }
        let asked = Asked(kind: kind, version: version)
        if let definition = found.withLock({ $0[asked] }) { return definition }
        let definition = try await asking()
        found.withLock { $0[asked] = definition }
        return definition
    }
}
