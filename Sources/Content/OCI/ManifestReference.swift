/// The name of a manifest within a repository.
public enum ManifestReference: Sendable, Hashable, LosslessStringConvertible {
    case tag(String)
    case digest(Digest)

    /// Returns `nil` if `text` is neither a digest nor a valid tag.
    public init?(_ text: String) {
        if let digest = Digest(text) {
            self = .digest(digest)
        } else if text.wholeMatch(of: /[a-zA-Z0-9_][a-zA-Z0-9._-]{0,127}/) != nil {
            self = .tag(text)
        } else {
            return nil
        }
    }

    public var description: String {
        switch self {
        case .tag(let tag): tag
        case .digest(let digest): digest.description
        }
    }
}
