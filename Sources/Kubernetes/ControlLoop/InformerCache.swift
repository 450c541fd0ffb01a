public import CorbelAPI

/// An event from a watch.
public enum WatchEvent: Sendable, Hashable {
    /// `ADDED` or `MODIFIED`, which cannot be told apart after a reconnection.
    case stored(Unstructured)
    /// `DELETED`; the object carries the resourceVersion of its deletion.
    case deleted(Unstructured)
    /// `BOOKMARK`: everything up to this resourceVersion has been sent.
    case bookmark(resourceVersion: String)
    /// The watch cannot continue (410 Gone), and the kind has to be listed again.
    case expired
}

/// A change to one cached object.
public struct CacheChange: Sendable, Hashable {
    public var old: Unstructured?
    public var new: Unstructured?

    /// The current object, or its last state if it was removed.
    public var object: Unstructured {
        guard let object = new ?? old else { preconditionFailure("a change must have an old or a new object") }
        return object
    }
}

/// A local copy of the kinds that controllers read, kept current by one list and watch per kind.
///
/// Resource versions are opaque, except that two versions of one API server are ordered if both are decimal numbers.
/// Both kube-apiserver and Corbel's API server guarantee this (KEP-5504 "comparable resource version").
public struct InformerCache: Sendable {
    /// What the cache must have seen before the next decision.
    public enum Expectation: Sendable, Hashable {
        /// The effect of one of the machine's writes, for which the server returned this resourceVersion.
        case version(ObjectKey, String)
        /// The removal of the object with this UID, or its marking for deletion.
        case deletion(ObjectKey, uid: String)
        /// A read of an object after a write that got no response.
        case read(ObjectKey)
        /// A list of the kind that was requested after a write.
        case list(GroupKind)

        var kind: GroupKind {
            switch self {
            case .version(let key, _), .deletion(let key, _), .read(let key): key.kind
            case .list(let kind): kind
            }
        }
    }

    public internal(set) var snapshot = Snapshot()
    /// The latest resourceVersion that the list or watch of each kind has reached. A kind that was never
    /// listed has no entry.
    private var progress: [GroupKind: String] = [:]

    public init() {}

    public func hasSynced(_ kind: GroupKind) -> Bool { progress[kind] != nil }

    /// The resourceVersion of the empty list that stands for a kind that the server does not serve.
    public static let unservedVersion = "0"

    func isUnserved(_ kind: GroupKind) -> Bool { progress[kind] == Self.unservedVersion }

    /// Drops a kind that is no longer watched.
    mutating func forget(_ kind: GroupKind) {
        progress[kind] = nil
        snapshot.removeAll(kind)
        snapshot.unlistedKinds.remove(kind)
    }

    /// Applies a complete list. Objects that it lacks are removed, whatever the watch has missed.
    public mutating func replace(
        _ kind: GroupKind, with objects: [Unstructured], resourceVersion: String
    ) -> [CacheChange] {
        let present = Set(objects.map(\.key))
        let gone = snapshot.list(kind).filter { !present.contains($0.key) }
        for object in gone { snapshot.remove(object.key) }
        let stored = objects.sorted { $0.key < $1.key }.compactMap { store($0) }
        progress[kind] = resourceVersion
        return gone.map { CacheChange(old: $0, new: nil) } + stored
    }

    /// Applies one event of a watch. `expired` changes nothing: stale objects are better than none until
    /// the new list arrives.
    public mutating func apply(_ event: WatchEvent, of kind: GroupKind) -> CacheChange? {
        switch event {
        case .stored(let object):
            advance(kind, to: object.resourceVersion)
            return store(object)
        case .deleted(let object):
            advance(kind, to: object.resourceVersion)
            return remove(object)
        case .bookmark(let version):
            advance(kind, to: version)
            return nil
        case .expired:
            return nil
        }
    }

    /// Applies the result of a read, which may be ahead of the watch or behind it. If the list or watch has passed the
    /// object's version and the cache lacks the object, it was deleted after the read.
    public mutating func apply(read object: Unstructured) -> CacheChange? {
        let key = object.key
        if snapshot[key]?.uid != object.uid, let reached = progress[key.kind],
            ResourceVersion.isAtLeast(reached, object.resourceVersion)
        {
            return nil
        }
        return store(object)
    }

    /// Whether the cache has seen what the expectation describes.
    public func fulfils(_ expectation: Expectation) -> Bool {
        switch expectation {
        case .version(let key, let version):
            if let object = snapshot[key], ResourceVersion.isAtLeast(object.resourceVersion, version) { return true }
            return progress[key.kind].map { ResourceVersion.isAtLeast($0, version) } ?? false
        case .deletion(let key, let uid):
            guard let object = snapshot[key], object.uid == uid else { return true }
            return object.isDeleting
        case .read, .list:
            return false
        }
    }

    private mutating func advance(_ kind: GroupKind, to version: String) {
        if let known = progress[kind], ResourceVersion.isOlder(version, than: known) { return }
        progress[kind] = version
    }

    /// Stores the object unless the cache has the same or a newer version of it.
    private mutating func store(_ object: Unstructured) -> CacheChange? {
        let key = object.key
        let old = snapshot[key]
        if let old, old.uid == object.uid {
            if old.resourceVersion == object.resourceVersion { return nil }
            if ResourceVersion.isOlder(object.resourceVersion, than: old.resourceVersion) { return nil }
        }
        snapshot.insert(object, at: key)
        return CacheChange(old: old, new: object)
    }

    /// Removes the object unless another one has taken its name meanwhile.
    private mutating func remove(_ object: Unstructured) -> CacheChange? {
        let key = object.key
        guard let old = snapshot[key], old.uid == object.uid || object.uid.isEmpty else { return nil }
        if ResourceVersion.isOlder(object.resourceVersion, than: old.resourceVersion) { return nil }
        snapshot.remove(key)
        return CacheChange(old: old, new: nil)
    }
}

/// Comparison of the resource versions of one API server.
public enum ResourceVersion {
    /// Whether `version` is known to be older. Versions that are not numbers have no order.
    public static func isOlder(_ version: String, than other: String) -> Bool {
        guard let left = UInt64(version), let right = UInt64(other) else { return false }
        return left < right
    }

    /// Whether `version` is `other` or known to be newer.
    public static func isAtLeast(_ version: String, _ other: String) -> Bool {
        if version == other { return true }
        guard let left = UInt64(version), let right = UInt64(other) else { return false }
        return left >= right
    }
}
