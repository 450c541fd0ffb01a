public import CorbelAPI

extension ManagedFields {
    /// Returns the object with the fields that `manager` owns through updates transferred to the manager that applies
    /// `field`. The applier's next apply causes no conflict on them and removes those that it omits. The object is
    /// unchanged if no manager applies the field, or if `manager` has updated nothing.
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
        entries[applier].fields = entries[applier].fields.union(entries[updater].fields)
        entries.remove(at: updater)
        return setting(entries, in: object)
    }
}

extension FieldSet {
    fileprivate subscript(path: [PathElement]) -> FieldSet { path.reduce(self) { $0[$1] } }
}
