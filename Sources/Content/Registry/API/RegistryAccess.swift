public import OCI

/// What a request to a registry wants to do.
public enum RegistryAccess: Sendable, Hashable {
    /// Checks the credentials, or asks for the catalog, whose entries are authorized one by one.
    case signIn
    case pullBlob(Digest, Repository)
    case pullManifest(ManifestReference, Repository)
    /// Lists tags or referrers.
    case list(Repository)
    case push(Repository)
    case delete(Repository)

    public var repository: Repository? {
        switch self {
        case .signIn: nil
        case .pullBlob(_, let repository), .pullManifest(_, let repository), .list(let repository),
            .push(let repository), .delete(let repository):
            repository
        }
    }
}
