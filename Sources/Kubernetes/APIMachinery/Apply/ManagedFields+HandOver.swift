public import CorbelAPI

extension ManagedFields {
    /// Returns the object with all fields that a manager has updated handed over to the manager that applies `field`.
    /// That manager's next apply causes no conflict on them and removes those that it omits. The object is unchanged
    /// if no manager applies the field, or if the given manager has updated nothing.
    ///
    /// A patch that writes only these managed fields completes the handover. kubectl moves from client-side to
    /// server-side apply in the same way.
    public static func handingOver(
        updatesOf manager: String, toApplierOf field: [String], in object: Unstructured
    ) -> Unstructured {
        var entries = entries(of: object)
        let path = field.map(PathElement.field)
        guard
            let given = entries.firstIndex(where: {
                $0.manager == manager && $0.operation == .update && $0.subresource.isEmpty
            }),
            let taker = entries.firstIndex(where: {
                $0.operation == .apply && $0.subresource.isEmpty && !$0.fields[path].isEmpty
            })
        else { return object }
        entries[taker].fields = entries[taker].fields.union(entries[given].fields)
        entries.remove(at: given)
        return setting(entries, in: object)
    }
}

extension FieldSet {
    fileprivate subscript(path: [PathElement]) -> FieldSet { path.reduce(self) { $0[$1] } }
}
