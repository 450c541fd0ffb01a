public import CorbelAPI
public import PKI

/// What an archive has for a hub that does not have the cluster. Only images, packs and profiles are left to a bundle.
public struct SavedCluster: Sendable, Equatable {
    /// The site's copies of the EdgeCluster, of the snapshot's ClusterRevision, and of the Secrets that these need.
    public var objects: [Unstructured]
    /// The blobs with the objects of the revision's layers.
    public var layers: [[UInt8]]

    public init(objects: [Unstructured] = [], layers: [[UInt8]] = []) {
        self.objects = objects
        self.layers = layers
    }

    /// Returns the object of a kind with this name.
    public func find<Kind: TypedResource>(_: Kind.Type, name: String) -> Kind? {
        objects.first { $0.hasKind(Kind.groupKind) && $0.name == name }.map { Kind(json: $0.json) }
    }

    /// Returns the value of `status.snapshots.origin`. The Secret has a key of the project, which no host may read.
    public static func seal(origin: Secret, for recipient: AgeRecipient) throws -> String {
        var encryptor = try AgeEncryptor(to: recipient)
        let body = try encryptor.update(JSONValue(origin.encodedData).encoded) + encryptor.finish()
        return Base64.encode(encryptor.header + body)
    }

    /// Returns the encoded entries of the sealed Secret; `nil` if the cluster had none for this key yet.
    public static func origin(of cluster: EdgeCluster, identity: AgeIdentity) -> [String: String]? {
        guard let sealed = cluster.snapshotRequests.origin.flatMap({ Base64.decode($0) }) else { return nil }
        var decryptor = AgeDecryptor(.identity(identity))
        return (try? JSONValue(parsing: decryptor.update(sealed) + decryptor.finish()))?.stringMap
    }
}
