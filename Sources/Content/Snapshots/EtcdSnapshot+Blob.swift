import ContentStore
public import CorbelAPI
public import Effects
public import OCI

extension EtcdSnapshot {
    /// The archive as a blob; `nil` until the snapshot is taken.
    public var blob: Descriptor? {
        guard let digest = self.digest.flatMap({ Digest($0) }), let size = self.bytes else { return nil }
        return Descriptor(mediaType: .bytes, digest: digest, size: size)
    }

    /// Sets `status.images`, which keeps the images in the registry after the revision is deleted with its cluster.
    public mutating func recordImages(of revision: ClusterRevision) {
        let all = revision.imageFiles + revision.containerImages
        self.images = Array(all.filter { $0.utf8.count <= 1024 }.prefix(Self.imageLimit))
    }

    /// Returns whether the file at `path` exists and has the digest of the archive. It reads the whole file.
    public func isArchive(at path: String, files: any FileReader) async throws -> Bool {
        guard try await files.exists(path) else { return false }
        return try await Descriptor.describing(files.stream(path), as: .bytes).digest == blob?.digest
    }
}
