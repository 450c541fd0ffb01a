public import CorbelAPI
import Digests

// A layer either embeds its objects or refers to them by digest. The hub stores revisions with references, which keeps
// them small, and whatever reads the objects works on a copy in which they are embedded.
extension ClusterRevision {
    /// The blobs that the layers refer to; empty if all layers embed their objects.
    public var layerContents: [BlobReference] { self.layers.compactMap(\.content) }

    /// Returns a copy for reading in which all layers embed their objects. Its digest and signatures do not match it.
    ///
    /// - Parameter content: Returns the parsed blob, or `nil` if it is not at hand.
    /// - Returns: `nil` if a blob is not at hand.
    public func embeddingLayers(_ content: (BlobReference) -> JSONValue?) -> ClusterRevision? {
        guard !layerContents.isEmpty else { return self }
        let layers = self.layers.compactMap { $0.embedding(content) }
        guard layers.count == self.layers.count else { return nil }
        var embedded = self
        embedded.layers = layers
        return embedded
    }
}

extension RevisionLayer {
    /// Returns the layer with its objects embedded; `nil` if `content` does not have its blob.
    public func embedding(_ content: (BlobReference) -> JSONValue?) -> RevisionLayer? {
        guard let reference = self.content else { return self }
        guard let fields = content(reference)?.objectValue else { return nil }
        var embedded = self
        embedded.content = nil
        for key in contentKeys { embedded.json[key] = fields[key] }
        return embedded
    }

    /// Returns the layer as it is stored, and the blob that it refers to. A layer without objects has no blob.
    public var detachingContent: (layer: RevisionLayer, blob: [UInt8]?) {
        guard !self.manifests.isEmpty else { return (self, nil) }
        var (stored, content): (RevisionLayer, JSONValue) = (self, [:])
        for key in contentKeys { (content[key], stored.json[key]) = (json[key], nil) }
        // Preflight checks read the requirements from stored revisions.
        if let required = self.values[path: HostRequirements.path] {
            stored.values[path: HostRequirements.path] = required
        }
        let blob = content.withWholeNumbersAsIntegers.encoded
        stored.content = BlobReference(digest: SHA256Digest.prefixed(of: blob), size: blob.count)
        return (stored, blob)
    }

    /// The fields that the blob contains. Hosts read the values of their own two layers from the revision.
    private var contentKeys: [String] {
        let fields = Self.fields
        let isReadByHosts = self.type == .os || self.type == .k8s
        return [fields.manifests.key] + (isReadByHosts ? [] : [fields.values.key, fields.valuesText.key])
    }
}
