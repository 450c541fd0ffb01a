public import OCI

/// Read access to OCI content: a registry, local or remote, or a bundle.
///
/// Failures are `StatusError`s, such as `forbidden`, or `serviceUnavailable` if the source cannot be reached.
public protocol ContentSource: Sendable {
    /// Returns the size of a blob in bytes; `nil` if it does not exist.
    func size(ofBlob digest: Digest, in repository: Repository) async throws -> Int64?

    /// Returns the bytes of a blob from `offset` on. They are not verified. Throws `notFound`.
    func readBlob(_ digest: Digest, in repository: Repository, from offset: Int64) async throws -> ByteStream

    /// Returns the bytes of a blob in a range that is not empty; fewer if it ends before. Throws `notFound`.
    func readBlob(_ digest: Digest, in repository: Repository, range: Range<Int64>) async throws -> ByteStream

    /// Returns a manifest; `nil` if it does not exist. A manifest that is requested by digest has that digest.
    func manifest(_ reference: ManifestReference, in repository: Repository) async throws -> ImageManifest?

    /// Returns the tags of a repository, sorted; empty if it does not exist.
    func tags(in repository: Repository) async throws -> [String]

    /// Returns the manifests whose subject is `subject`; empty if the source has no referrers API.
    func referrers(of subject: Digest, in repository: Repository) async throws -> [Descriptor]
}

extension ContentSource {
    public func referrers(of subject: Digest, in repository: Repository) async throws -> [Descriptor] { [] }

    public func readBlob(_ digest: Digest, in repository: Repository, range: Range<Int64>) async throws -> ByteStream {
        try await readBlob(digest, in: repository, from: range.lowerBound).limited(to: range.count)
    }
}

/// OCI content that can be written. A blob or a manifest is either absent or complete and verified.
public protocol ContentStore: ContentSource {
    /// Stores a blob unless it exists. Throws `badRequest` if the bytes have another size or digest.
    ///
    /// - Parameter read: Returns the blob's bytes from an offset on, so that an interrupted write can resume.
    func writeBlob(
        _ blob: Descriptor, in repository: Repository, read: @Sendable (_ offset: Int64) async throws -> ByteStream
    ) async throws

    /// Stores a manifest whose blobs are stored already. An index may lack the manifests of some platforms.
    func writeManifest(_ manifest: ImageManifest, tag: String?, in repository: Repository) async throws
}
