import CorbelAPI

extension Resource {
    /// Whether the object has a status, even an empty one.
    var hasStatus: Bool { json["status"] != nil }

    mutating func removeStatus() { json["status"] = nil }

    mutating func removeObservedGeneration() { json["status", "observedGeneration"] = nil }

    /// Copies `spec.replicas` between objects of any scalable kind.
    mutating func copyReplicas(from source: Self) {
        let path = MachineSet.fields.replicas.path
        json[path: path] = source.json[path: path]
    }
}

extension JSONView {
    /// Copies a field as stored. Unlike an assignment, this keeps an absent field absent.
    mutating func copyField<Value>(_ field: KeyPath<Fields, Field<Value>>, from source: Self) {
        let path = Self.fields[keyPath: field].path
        json[path: path] = source.json[path: path]
    }
}
