public import CorbelAPI

extension ClusterRevision {
    /// The spec without the fields that may differ between revisions with the same meaning.
    public var content: JSONValue {
        var content = spec
        for field in ["epoch", "sequence", "digest", "signature"] { content[field] = nil }
        return content
    }

    /// The digest of the content: `sha256:` and 64 hexadecimal digits. Epoch and sequence do not affect it.
    public var contentDigest: String { ContentDigest.sha256(content.encoded) }

    /// The bytes that ``CorbelAPI/ClusterRevision/signature`` signs: the canonical encoding of `spec` without it.
    public var signedBytes: [UInt8] {
        var signed = spec
        signed["signature"] = nil
        return signed.encoded
    }

    /// The bytes that ``CorbelAPI/ClusterRevision/objectSignature`` signs: the canonical encoding of `spec` with the
    /// namespace and the name.
    ///
    /// - Parameter key: The key that the revision is stored under. A reader passes the key that it asked for, so that
    ///   no other signed revision passes for this one.
    public func signedBytes(as key: ObjectKey) -> [UInt8] {
        let signed: JSONValue = ["namespace": .string(key.namespace), "name": .string(key.name), "spec": spec]
        return signed.encoded
    }

    /// Whether `spec.digest` matches the content.
    public var hasValidDigest: Bool { digest == contentDigest }

    /// Creates a revision from resolved content and its place in the history. The name is
    /// `<cluster>-<epoch>-<sequence>-<ten digits of the digest>`.
    public init(resolved: ResolvedRevision, namespace: String, epoch: Int, sequence: Int) {
        self.init(namespace: namespace, name: "")
        // Hosts check the signature of the revision that their site's API server returns.
        spec = resolved.spec.withWholeNumbersAsIntegers
        self.epoch = epoch
        self.sequence = sequence
        digest = contentDigest
        name = "\(clusterName)-\(epoch)-\(sequence)-\(digest.dropFirst("sha256:".count).prefix(10))"
        labels = [WellKnown.clusterName: clusterName]
    }

    /// Returns the revision for a cluster's intent: `latest` if that means the same, otherwise the one after it.
    ///
    /// - Parameter latest: The newest revision of the cluster, if it has any.
    public static func next(
        for resolved: ResolvedRevision, of cluster: EdgeCluster, after latest: ClusterRevision?
    ) -> ClusterRevision {
        // Usually nothing has changed, and comparing trees shows that faster than digests.
        if let latest {
            let content = latest.content
            if content == resolved.spec || content == resolved.spec.withWholeNumbersAsIntegers
                || content.withoutSchemaDescriptions == resolved.spec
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

    /// Whether this revision came before `other` in the history of mutations.
    public func precedes(_ other: ClusterRevision) -> Bool { (epoch, sequence) < (other.epoch, other.sequence) }
}
