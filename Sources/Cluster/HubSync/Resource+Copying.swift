import CorbelAPI

extension Resource {
    /// The keys of `metadata` that each API server assigns, and that therefore differ between copies of an object.
    static var serverAssignedMetadata: [String] {
        ["uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"]
    }

    mutating func removeServerAssignedMetadata() {
        for key in Self.serverAssignedMetadata { json["metadata", key] = nil }
    }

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
