import CorbelAPI
import ResourceClient

/// A cache of objects of the hub. An object that has not changed is not transferred again: a host polls every few
/// seconds, over a link that may be slow and expensive.
struct HubObjectCache: Sendable {
    private var objects: [ObjectKey: Unstructured] = [:]

    /// Returns the current state of an object.
    ///
    /// - Parameter client: A client of the hub. The host gets a new one with each certificate.
    /// - Throws: `notFound` if the object does not exist, `invalid` if the hub returns another one.
    mutating func read(_ key: ObjectKey, from client: any ResourceClient) async throws -> Unstructured {
        guard let cached = objects[key] else {
            return try cache(try await client.get(key), as: key)
        }
        do {
            guard let changed = try await client.get(key, unlessAt: cached.resourceVersion) else { return cached }
            return try cache(changed, as: key)
        } catch let error as StatusError where error.reason == .notFound {
            objects[key] = nil
            throw error
        }
    }

    private mutating func cache(_ object: Unstructured, as key: ObjectKey) throws -> Unstructured {
        // A site would create whatever object the hub returns. A wrong one is not cached, so that the next read can
        // succeed.
        guard object.key == key else {
            throw StatusError(.invalid, "the hub returned \(object.key) instead of \(key)")
        }
        objects[key] = object
        return object
    }

    /// Stores the object that a write has returned.
    mutating func store(_ stored: Unstructured) { objects[stored.key] = stored }

    /// Forgets all other objects.
    mutating func keep(only keys: Set<ObjectKey>) { objects = objects.filter { keys.contains($0.key) } }
}
