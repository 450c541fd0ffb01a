import APIMachinery
public import ControlLoop
public import CorbelAPI
public import ResourceClient

/// Sends single mutations to an API server.
public struct MutationWriter: Sendable {
    private let client: any ResourceClient
    private let manager: String

    /// - Parameter manager: The owner of the fields that are written.
    public init(client: any ResourceClient, manager: String) {
        self.client = client
        self.manager = manager
    }

    /// Sends a mutation, and returns the stored object if there is one. Events are ignored.
    @discardableResult
    public func write(_ mutation: Mutation) async throws -> Unstructured? {
        let options = WriteOptions(fieldManager: manager)
        switch mutation {
        case .create(let object): return try await client.create(object, options)
        case .update(let object): return try await client.update(object, subresource: nil, options)
        case .updateStatus(let object): return try await client.update(object, subresource: .status, options)
        case .delete(let key, let uid, let resourceVersion):
            try await client.delete(key, DeleteOptions(of: uid, at: resourceVersion))
        case .orphan(let key, let uid, let resourceVersion):
            var orphaning = DeleteOptions(of: uid, at: resourceVersion)
            orphaning.propagationPolicy = .orphan
            try await client.delete(key, orphaning)
        case .remove(let key): try await remove(key)
        case .evict(let pod, let uid): try await client.evict(pod, DeleteOptions(of: uid))
        case .applyManifest(let object, let manager, _):
            return try await client.apply(object, by: manager, force: true)
        case .event: break
        }
        return nil
    }

    private func remove(_ key: ObjectKey) async throws {
        do {
            try await client.delete(key, DeleteOptions(of: nil))
        } catch let error as StatusError where error.reason == .notFound {
            return
        }
        guard try await client.exists(key) else { return }
        throw StatusError(.conflict, "\(key) is being deleted, but still has finalizers")
    }
}

extension DeleteOptions {
    fileprivate init(of uid: String?, at resourceVersion: String? = nil) {
        self.init()
        preconditions.uid = uid
        preconditions.resourceVersion = resourceVersion
        propagationPolicy = .background
    }
}
