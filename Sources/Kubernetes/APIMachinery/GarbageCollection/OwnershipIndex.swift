public import CorbelAPI

/// Decides which dependents are deleted along with their owners, from an index of the ownership among all objects that
/// is updated object by object.
///
/// The state of an owner, and what happens to a dependent:
///
///     gone                          it is deleted, or loses the reference if another owner remains
///     deleting, finalizer orphan    it loses the reference; the finalizer is removed after the last one has
///     deleting, foregroundDeletion  as if the owner were gone; the finalizer is removed once no dependent that blocks
///                                   the deletion is left
///     deleting otherwise, present   nothing
///
/// The index tracks which objects a change affects: the object itself, its owners, whose finalizers may be due for
/// removal, and its dependents, which may be due for deletion. The cost of a change therefore does not grow with the
/// number of objects.
///
/// Source: "Garbage Collection" of Kubernetes' documentation.
public struct OwnershipIndex: Sendable {
    private let servedKinds: Set<GroupKind>
    /// Every object by its UID.
    private var nodes: [String: OwnershipNode] = [:]
    /// For each UID, the UIDs of the objects that name it as an owner, whether or not the reference is valid.
    private var dependents: [String: Set<String>] = [:]
    /// The UIDs of the objects in each namespace.
    private var content: [String: Set<String>] = [:]
    /// The UIDs of the objects that are being deleted.
    private var terminating: Set<String> = []
    /// The UIDs of the objects to check at the next `drainActions()`.
    private var dirty: Set<String> = []
    /// Whether anything has changed since the last `drainActions()`, since a namespace may be empty now.
    private var hasChanged = false
    private var unreadable: Set<ObjectKey> = []

    /// - Parameter servedKinds: The kinds whose objects are all in the index once it is filled. An owner of any other
    ///   kind counts as present.
    public init(servedKinds: Set<GroupKind>) { self.servedKinds = servedKinds }

    public var count: Int { nodes.count }

    /// Whether there may be anything to do.
    public var hasWork: Bool { hasChanged || !dirty.isEmpty }

    /// Adds an object or updates it to its current state.
    public mutating func update(_ node: OwnershipNode) {
        let old = nodes.updateValue(node, forKey: node.uid)
        guard old != node else { return }
        if old == nil, !node.key.namespace.isEmpty { content[node.key.namespace, default: []].insert(node.uid) }
        if node.isDeleting { terminating.insert(node.uid) } else { terminating.remove(node.uid) }
        for reference in old?.ownerReferences ?? [] { drop(node.uid, from: reference.uid) }
        for reference in node.ownerReferences { dependents[reference.uid, default: []].insert(node.uid) }
        markDirty(node)
        for reference in old?.ownerReferences ?? [] { dirty.insert(reference.uid) }
    }

    /// Removes an object that is gone.
    public mutating func remove(uid: String) {
        guard let node = nodes.removeValue(forKey: uid) else { return }
        terminating.remove(uid)
        for reference in node.ownerReferences { drop(uid, from: reference.uid) }
        if content[node.key.namespace]?.remove(uid) != nil, content[node.key.namespace]?.isEmpty ?? false {
            content[node.key.namespace] = nil
        }
        markDirty(node)
    }

    /// Queues an object to be checked again, for example after an action that failed.
    public mutating func requeue(uid: String) { dirty.insert(uid) }

    /// Returns the objects of a kind that are being deleted, sorted by key.
    public func terminating(_ kind: GroupKind) -> [OwnershipNode] {
        terminating.compactMap { nodes[$0] }.filter { $0.key.kind == kind }.sorted { $0.key < $1.key }
    }

    /// Returns the objects in a namespace, sorted by key.
    public func content(of namespace: String) -> [OwnershipNode] {
        (content[namespace] ?? []).compactMap { nodes[$0] }.sorted { $0.key < $1.key }
    }

    private mutating func markDirty(_ node: OwnershipNode) {
        hasChanged = true
        // Most objects have neither owners nor a finalizer of the garbage collector, and need no check.
        if !node.ownerReferences.isEmpty || node.orphansDependents || node.deletesForeground { dirty.insert(node.uid) }
        for reference in node.ownerReferences { dirty.insert(reference.uid) }
        if let dependents = dependents[node.uid] { dirty.formUnion(dependents) }
    }

    private mutating func drop(_ uid: String, from owner: String) {
        dependents[owner]?.remove(uid)
        if dependents[owner]?.isEmpty ?? false { dependents[owner] = nil }
    }
}

// MARK: Unreadable objects

extension OwnershipIndex {
    /// Records an object that exists but cannot be read. It may own any object, so while it exists, no owner of its
    /// kind counts as gone.
    public mutating func markUnreadable(_ key: ObjectKey) { unreadable.insert(key) }

    /// Records that an unreadable object is gone or can be read now.
    public mutating func unmarkUnreadable(_ key: ObjectKey) {
        guard unreadable.remove(key) != nil else { return }
        dirty.formUnion(nodes.values.filter { !$0.ownerReferences.isEmpty }.map(\.uid))
    }

    /// Whether a namespace contains an unreadable object, which only a user can remove.
    public func containsUnreadable(_ namespace: String) -> Bool { unreadable.contains { $0.namespace == namespace } }
}

// MARK: Actions

extension OwnershipIndex {
    /// Returns the actions that are due for the objects affected by changes since the last call, sorted by key.
    public mutating func drainActions() -> [GarbageCollectorAction] {
        hasChanged = false
        let affected = dirty.compactMap { nodes[$0] }.sorted { ($0.key, $0.uid) < ($1.key, $1.uid) }
        dirty = []
        return affected.flatMap { actionsForDependent($0) + actionsForOwner($0) }
    }

    /// Whether an object is still due for deletion. It is not if it has other owners than the index knows, because
    /// another client has just changed them. That change makes the object due again, if necessary.
    public func isDueForDeletion(uid: String, ownerReferences: [OwnerReference]) -> Bool {
        guard let node = nodes[uid], node.ownerReferences == ownerReferences else { return false }
        return actionsForDependent(node).contains { if case .delete = $0 { true } else { false } }
    }

    private enum OwnerState {
        case present, gone, deletingForeground, orphaning
    }

    /// Returns the owner that a reference names. A reference is invalid if its UID belongs to an object with another
    /// name, kind or namespace.
    private func owner(_ reference: OwnerReference, of node: OwnershipNode) -> OwnershipNode? {
        guard let owner = nodes[reference.uid], owner.key.kind == reference.groupKind, owner.key.name == reference.name,
            owner.key.namespace.isEmpty || owner.key.namespace == node.key.namespace
        else { return nil }
        return owner
    }

    private func dependents(of node: OwnershipNode) -> [OwnershipNode] {
        (dependents[node.uid] ?? []).compactMap { nodes[$0] }.filter { dependent in
            dependent.ownerReferences.contains { $0.uid == node.uid && owner($0, of: dependent) != nil }
        }
    }

    private func state(of reference: OwnerReference, for node: OwnershipNode) -> OwnerState {
        guard servedKinds.contains(reference.groupKind) else { return .present }
        // As in Kubernetes, a cluster-scoped object is never collected for naming a namespaced owner.
        if node.key.namespace.isEmpty, nodes[reference.uid]?.key.namespace.isEmpty == false { return .present }
        guard let owner = owner(reference, of: node) else {
            return unreadable.contains { $0.kind == reference.groupKind } ? .present : .gone
        }
        if owner.orphansDependents { return .orphaning }
        return owner.deletesForeground ? .deletingForeground : .present
    }

    /// Returns the actions for an object that follow from the state of its owners.
    private func actionsForDependent(_ node: OwnershipNode) -> [GarbageCollectorAction] {
        let owners = node.ownerReferences.map { (uid: $0.uid, state: state(of: $0, for: node)) }
        func uids(_ states: Set<OwnerState>) -> [String] {
            owners.filter { states.contains($0.state) }.map(\.uid)
        }
        let orphaning = uids([.orphaning])
        if !orphaning.isEmpty { return [.removeOwners(node.key, uid: node.uid, owners: orphaning)] }
        let deleted = uids([.gone, .deletingForeground])
        guard !deleted.isEmpty else { return [] }
        if deleted.count < owners.count { return [.removeOwners(node.key, uid: node.uid, owners: deleted)] }
        guard !node.isDeleting else { return [] }
        return [.delete(node.key, uid: node.uid, policy(for: node, ownerStates: owners.map(\.state)))]
    }

    /// Returns the policy for deleting a dependent. If its owner is deleted in the foreground and it has
    /// dependents itself, it is deleted in the foreground too, so that the whole tree is deleted from its leaves.
    /// If one of its dependents already waits, they may own each other in a cycle and would wait forever, so the
    /// object is deleted immediately.
    private func policy(for node: OwnershipNode, ownerStates: [OwnerState]) -> PropagationPolicy? {
        let dependents = dependents(of: node)
        let mayBeCycle = dependents.contains { $0.deletesForeground }
        if ownerStates.contains(.deletingForeground) && !dependents.isEmpty && !mayBeCycle { return .foreground }
        return PropagationPolicy.allFinalizers.isDisjoint(with: node.finalizers) ? .background : nil
    }

    /// Returns the removal of the garbage collector's finalizer once its purpose is fulfilled.
    private func actionsForOwner(_ node: OwnershipNode) -> [GarbageCollectorAction] {
        guard node.orphansDependents || node.deletesForeground else { return [] }
        let dependents = dependents(of: node)
        if node.orphansDependents && dependents.isEmpty {
            return [.removeFinalizer(node.key, uid: node.uid, PropagationPolicy.orphanFinalizer)]
        }
        let isBlocked = dependents.contains { dependent in
            dependent.ownerReferences.contains { $0.uid == node.uid && $0.blockOwnerDeletion }
        }
        if node.deletesForeground && !isBlocked {
            return [.removeFinalizer(node.key, uid: node.uid, PropagationPolicy.foregroundFinalizer)]
        }
        return []
    }
}
