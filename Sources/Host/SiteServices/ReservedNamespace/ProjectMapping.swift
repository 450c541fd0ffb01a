import CorbelAPI
import HubSync

/// Shows Corbel's objects at a site in the namespace that they have at the hub, wherever the site keeps them. The
/// Secrets and Events that applications have in that namespace are out of reach then.
struct ProjectMapping: ObjectMapping {
    let project: String
    /// Returns whether the site uses the reserved namespace.
    let isReserved: @Sendable () async throws -> Bool

    func namespace(_ name: String, of kind: GroupKind) async throws -> String {
        guard name == project, Self.covers(kind), try await isReserved() else { return name }
        return ReservedNamespace.name
    }

    func stored(_ object: Unstructured) async throws -> Unstructured {
        guard object.namespace == project, Self.covers(object.groupKind), try await isReserved() else { return object }
        return ReservedNamespace.stored(object)
    }

    func loaded(_ object: Unstructured) -> Unstructured {
        guard object.namespace == ReservedNamespace.name, Self.covers(object.groupKind) else { return object }
        return ReservedNamespace.object(object, inProject: project)
    }

    private static func covers(_ kind: GroupKind) -> Bool {
        ReservedNamespace.groups.contains(kind.group) || kind == Secret.groupKind || kind == Event.groupKind
    }
}

/// Keeps the reconcilers, which watch all namespaces, from acting on the second copy of their objects.
struct InactiveNamespace: ObjectMapping {
    let name: String

    func hides(_ object: Unstructured) -> Bool {
        object.namespace == name && ReservedNamespace.groups.contains(object.groupKind.group)
            && object.label("corbel.dev/layer") == nil
    }
}
