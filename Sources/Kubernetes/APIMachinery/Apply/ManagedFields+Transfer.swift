public import CorbelAPI

extension ManagedFields {
    /// Returns the object with the fields that `manager` owns through updates transferred to the manager that applies
    /// `field`. The applier's next apply causes no conflict on them and removes those that it omits. The object is
    /// unchanged if no manager applies the field, or if `manager` has updated nothing. `manager` keeps its
    /// fields in list items that a third manager has added: the next apply would leave such an item incomplete.
    ///
    /// A patch that writes only these managed fields completes the transfer. kubectl moves from client-side to
    /// server-side apply in the same way.
    public static func transferring(
        updatesOf manager: String, toApplierOf field: [String], in object: Unstructured
    ) -> Unstructured {
        var entries = entries(of: object)
        let path = field.map(PathElement.field)
        guard
            let updater = entries.firstIndex(where: {
                $0.manager == manager && $0.operation == .update && $0.subresource.isEmpty
            }),
            let applier = entries.firstIndex(where: {
                $0.operation == .apply && $0.subresource.isEmpty && !$0.fields[path].isEmpty
            })
        else { return object }
        let kept = entries[updater].fields.inItems(notOwnedBy: entries[applier].fields)
        entries[applier].fields = entries[applier].fields.union(entries[updater].fields.subtracting(kept))
        entries[updater].fields = kept
        if kept.isEmpty { entries.remove(at: updater) }
        return setting(entries, in: object)
    }

    /// Returns a new object as if `applier` had applied the fields with which `manager` has created it.
    public static func transferring(
        creationBy manager: String, to applier: String, in object: Unstructured
    ) -> Unstructured {
        var entries = entries(of: object)
        guard !entries.contains(where: { $0.operation == .apply }),
            let index = entries.firstIndex(where: { $0.manager == manager && $0.subresource.isEmpty })
        else { return object }
        (entries[index].manager, entries[index].operation) = (applier, .apply)
        return setting(entries, in: object)
    }
}

extension FieldSet {
    fileprivate subscript(path: [PathElement]) -> FieldSet { path.reduce(self) { $0[$1] } }

    /// Returns the fields within keyed list items that belong neither to this set nor, in any part, to `other`.
    fileprivate func inItems(notOwnedBy other: FieldSet) -> FieldSet {
        var found = FieldSet()
        for (element, child) in children {
            if case .key = element, !child.isMember, other[element].isEmpty {
                found[element] = child
            } else {
                found[element] = child.inItems(notOwnedBy: other[element])
            }
        }
        return found
    }
}
