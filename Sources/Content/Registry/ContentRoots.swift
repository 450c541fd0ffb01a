public import OCI

/// The content of a project that something outside the registry refers to. Each entry names one such user, such as
/// `ClusterRevision shop-3`.
public struct ContentRoots: Sendable {
    /// A tag in a repository.
    public struct Tag: Sendable, Hashable {
        public var repository: Repository
        public var name: String

        public init(_ name: String, in repository: Repository) {
            self.repository = repository
            self.name = name
        }

        /// How the tags of the images start that this tag has named while it was in use.
        public var replacedPrefix: String { "\(name.prefix(100))-replaced-" }
    }

    /// Blobs and manifests.
    public var digests: [Digest: String] = [:]
    public var tags: [Tag: String] = [:]

    public init() {}
}
