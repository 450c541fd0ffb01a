public import CorbelAPI

/// An object as the garbage collector sees it.
public struct OwnershipNode: Sendable, Hashable {
    public var key: ObjectKey
    public var uid: String
    public var ownerReferences: [OwnerReference]
    public var finalizers: [String]
    public var isDeleting: Bool

    public init(
        key: ObjectKey, uid: String, ownerReferences: [OwnerReference] = [], finalizers: [String] = [],
        isDeleting: Bool = false
    ) {
        self.key = key
        self.uid = uid
        self.ownerReferences = ownerReferences
        self.finalizers = finalizers
        self.isDeleting = isDeleting
    }

    public init(_ object: some Resource) {
        self.init(
            key: object.key, uid: object.uid, ownerReferences: object.ownerReferences, finalizers: object.finalizers,
            isDeleting: object.isDeleting)
    }

    /// Whether the object waits for its dependents to be deleted.
    var deletesForeground: Bool { isDeleting && finalizers.contains(PropagationPolicy.foregroundFinalizer) }
    /// Whether the object waits until its dependents no longer reference it.
    var orphansDependents: Bool { isDeleting && finalizers.contains(PropagationPolicy.orphanFinalizer) }
}

/// A write that the garbage collector requests. Each applies only to the object with that UID.
public enum GarbageCollectorAction: Sendable, Hashable {
    /// Deletes the object; `nil` leaves its dependents to the object's own finalizers.
    case delete(ObjectKey, uid: String, PropagationPolicy?)
    /// Removes the ownerReferences with these UIDs.
    case removeOwners(ObjectKey, uid: String, owners: [String])
    case removeFinalizer(ObjectKey, uid: String, String)
}
