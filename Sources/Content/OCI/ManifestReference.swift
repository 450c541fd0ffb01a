/// The name of a manifest within a repository.
public enum ManifestReference: Sendable, Hashable, LosslessStringConvertible {
    case tag(String)
    case digest(Digest)

    /// Returns `nil` if `text` is neither a digest nor a valid tag.
    public init?(_ text: String) {
        if let digest = Digest(text) {
            self = .digest(digest)
        } else if Self.isTag(text) {
            self = .tag(text)
        } else {
            return nil
        }
    }

    /// A regular expression would be compiled for each image, which takes a third of the time to resolve a cluster.
    private static func isTag(_ text: String) -> Bool {
        guard let first = text.first, first != ".", first != "-", text.utf8.count <= 128 else { return false }
        return text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
    }

    public var description: String {
        switch self {
        case .tag(let tag): tag
        case .digest(let digest): digest.description
        }
    }
}
