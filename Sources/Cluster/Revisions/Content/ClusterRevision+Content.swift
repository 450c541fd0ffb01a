public import CorbelAPI
import Digests

extension ClusterRevision {
    /// The spec without the fields that differ between revisions of the same content.
    public var content: JSONValue {
        let fields = Self.fields
        return specRemoving([fields.epoch.key, fields.sequence.key, fields.digest.key, fields.signature.key])
    }

    /// The digest of the content: `sha256:` and 64 hexadecimal digits.
    public var contentDigest: String { SHA256Digest.prefixed(of: content.encoded) }

    /// The bytes that ``CorbelAPI/ClusterRevision/signature`` signs: the canonical encoding of `spec` without it.
    public var signedBytes: [UInt8] { specRemoving([Self.fields.signature.key]).encoded }

    private func specRemoving(_ keys: [String]) -> JSONValue {
        var reduced = spec
        for key in keys { reduced[key] = nil }
        return reduced
    }

    /// The bytes that ``CorbelAPI/ClusterRevision/objectSignature`` signs: the canonical encoding of `spec` with the
    /// namespace and the name.
    ///
    /// - Parameter key: The key that the revision is stored under. A client passes the key that it requested, so that
    ///   a server cannot substitute another signed revision.
    public func signedBytes(as key: ObjectKey) -> [UInt8] {
        let signed: JSONValue = ["namespace": .string(key.namespace), "name": .string(key.name), "spec": spec]
        return signed.encoded
    }

    /// Whether `spec.digest` matches the content.
    public var hasValidDigest: Bool { self.digest == contentDigest }

    /// Creates a revision from resolved content and its place in the history. The name is
    /// `<cluster>-<epoch>-<sequence>-<ten digits of the digest>`.
    public init(resolved: ResolvedRevision, namespace: String, epoch: Int, sequence: Int) {
        self.init(namespace: namespace, name: "")
        // A site's API server stores `1.0` as `1`, which would invalidate the digest and the signatures.
        spec = resolved.spec.withWholeNumbersAsIntegers
        self.epoch = epoch
        self.sequence = sequence
        self.digest = contentDigest
        name = "\(self.clusterName)-\(epoch)-\(sequence)-\(self.digest.dropFirst("sha256:".count).prefix(10))"
        labels = [WellKnown.clusterName: self.clusterName]
    }

    /// Returns the revision for resolved content: `latest` if it has that content, otherwise its successor.
    ///
    /// - Parameter latest: The newest revision of the cluster, if it has any.
    public static func next(
        for resolved: ResolvedRevision, of cluster: EdgeCluster, after latest: ClusterRevision?
    ) -> ClusterRevision {
        // Usually nothing has changed, and comparing trees shows that faster than digests.
        if let latest {
            let content = latest.content
            if content == resolved.spec || content == resolved.spec.withWholeNumbersAsIntegers
                || latest.withoutSchemaDescriptions.content == resolved.spec
            {
                return latest
            }
        }
        let epoch = max(cluster.epoch, latest?.epoch ?? 0)
        let sequence = latest.map { $0.epoch == epoch ? $0.sequence + 1 : 1 } ?? 1
        let next = ClusterRevision(resolved: resolved, namespace: cluster.namespace, epoch: epoch, sequence: sequence)
        if let latest, latest.digest == next.digest { return latest }
        return next
    }

    /// Returns the unsigned copy of this revision that a restored cluster starts with. As the newest revision, it puts
    /// all earlier updates behind the cluster, and any later content of the spec gets a new update.
    public func copy(startingAt point: RestorePoint) -> ClusterRevision {
        var copy = ClusterRevision(namespace: namespace, name: point.firstRevision)
        copy.spec = specRemoving([Self.fields.signature.key])
        copy.epoch = point.epoch
        copy.sequence = 1
        copy.labels = [WellKnown.clusterName: self.clusterName]
        return copy
    }

    /// Whether this revision is older than `other`, by epoch and then by sequence.
    public func precedes(_ other: ClusterRevision) -> Bool {
        (self.epoch, self.sequence) < (other.epoch, other.sequence)
    }
}
