public import CorbelAPI

/// The inputs of a resolution that differ between hubs. A cluster that moves takes them along in a Secret, so that its
/// profiles resolve to the same revision.
public struct ClusterOrigin: Sendable {
    private static let keyEntry = "fingerprintKey"

    /// The Secret that stores them.
    public private(set) var secret: Secret

    /// - Parameter find: Returns a Secret of the cluster's namespace by name. A cluster that has never moved has none.
    public init(of cluster: EdgeCluster, find: (String) -> Secret?) {
        let name = ObjectName.origin(cluster.name)
        secret = find(name) ?? Secret(namespace: cluster.namespace, name: name)
    }

    /// The key of the first hub for the fingerprints of secret values.
    public var fingerprintKey: [UInt8]? { secret.encodedData[Self.keyEntry].flatMap { Base64.decode($0) } }

    /// Returns the cluster or one of its profiles with the UID that macros have seen so far.
    public func withFirstUID<Kind: Resource>(_ object: Kind) -> Kind {
        guard let bytes = secret.encodedData[Self.entry(object)].flatMap({ Base64.decode($0) }) else { return object }
        var changed = object
        changed.uid = String(repairing: bytes)
        return changed
    }

    /// Adds the key and the UIDs of `objects`, unless an earlier hub has.
    public mutating func record(fingerprintKey: [UInt8], _ objects: [Unstructured]) {
        var entries = [Self.keyEntry: Base64.encode(fingerprintKey)]
        for object in objects { entries[Self.entry(object)] = Base64.encode(Array(object.uid.utf8)) }
        secret.encodedData.merge(entries) { first, _ in first }
    }

    private static func entry(_ object: some Resource) -> String { "\(object.kind).\(object.name)" }
}
