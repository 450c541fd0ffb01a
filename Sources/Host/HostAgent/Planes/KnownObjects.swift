import CorbelAPI
import ResourceClient

/// A cache of objects of the hub. An object that has not changed is not transferred again: a host polls every few
/// seconds, over a link that may be slow and expensive.
struct KnownObjects: Sendable {
    private var objects: [ObjectKey: Unstructured] = [:]

    /// Returns the current state of an object.
    ///
    /// - Parameter client: A client of the hub. The host gets a new one with each certificate.
    /// - Throws: `notFound` if the object does not exist, `invalid` if the hub returns another one.
    mutating func read(_ key: ObjectKey, from client: any ResourceClient) async throws -> Unstructured {
        guard let known = objects[key] else {
            return try remember(try await client.get(key), as: key)
        }
        do {
            guard let news = try await client.get(key, unlessAt: known.resourceVersion) else { return known }
            return try remember(news, as: key)
        } catch let error as StatusError where error.reason == .notFound {
            objects[key] = nil
            throw error
        }
    }

    private mutating func remember(_ object: Unstructured, as key: ObjectKey) throws -> Unstructured {
        // A site would create whatever kind of object the hub returns. Remembered, a wrong one would be refused
        // even when the hub returns the right one again.
        guard object.key == key else {
            throw StatusError(.invalid, "the hub returned \(object.key) instead of \(key)")
        }
        objects[key] = object
        return object
    }

    /// Stores the object that a write has returned.
    mutating func take(_ stored: Unstructured) { objects[stored.key] = stored }

    /// Forgets all other objects.
    mutating func keep(only keys: Set<ObjectKey>) { objects = objects.filter { keys.contains($0.key) } }
}
