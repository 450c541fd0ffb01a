import APIMachinery
public import CorbelAPI
public import ResourceClient

extension ResourceClient {
    /// Applies the merge patch that `change` computes from the live object, with Corbel's field manager.
    public func amend(_ key: ObjectKey, _ change: (Unstructured) throws -> JSONValue?) async throws -> Unstructured {
        try await amend(key, by: ObjectApplier.fieldManager, change)
    }

    /// Patches the spec of a cluster, then transfers the patched fields to the field manager that applies the cluster,
    /// so that the next server-side apply does not conflict.
    ///
    /// - Parameter manager: A field manager that writes nothing else.
    public func amendSpec(
        of cluster: ObjectKey, by manager: String, _ change: (EdgeCluster) throws -> JSONValue?
    ) async throws -> Unstructured {
        _ = try await amend(cluster, by: manager) { try change(EdgeCluster($0)) }
        return try await amend(cluster) { object in
            let transferred = ManagedFields.transferring(
                updatesOf: manager, toApplierOf: ["spec", "pools"], in: object)
            guard transferred != object else { return nil }
            return ["metadata": ["managedFields": transferred.json["metadata", "managedFields"] ?? []]]
        }
    }
}
