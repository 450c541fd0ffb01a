public import CorbelAPI
public import OCI

extension Pack {
    /// The blobs of the pack's charts and manifests, to copy them.
    public var blobDescriptors: [Descriptor] {
        blobs.compactMap { blob in
            Digest(blob.digest).map { Descriptor(mediaType: .bytes, digest: $0, size: Int64(blob.size)) }
        }
    }
}
