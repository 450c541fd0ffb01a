/// The name of an image, such as `quay.io/cilium/cilium:v1.17.4`, completed as container runtimes do.
public struct ImageReference: Sendable, Hashable, LosslessStringConvertible {
    /// The registry's host, with a port if one was given; `docker.io` if the name has none.
    public var registry: String
    public var repository: Repository
    /// `latest` if the name has neither a tag nor a digest.
    public var tag: String?
    public var digest: Digest?

    /// Returns `nil` if `text` is not the name of an image.
    public init?(_ text: String) {
        var name = Substring(text)
        if let at = name.firstIndex(of: "@") {
            guard let digest = Digest(String(name[at...].dropFirst())) else { return nil }
            (self.digest, name) = (digest, name[..<at])
        }
        if let colon = name.lastIndex(of: ":"), !name[colon...].contains("/") {
            guard case .tag(let tag) = ManifestReference(String(name[colon...].dropFirst())) else { return nil }
            (self.tag, name) = (tag, name[..<colon])
        }
        if tag == nil, digest == nil { tag = "latest" }
        let first = name.prefix { $0 != "/" }
        let hasRegistry = first != name && (first.contains(".") || first.contains(":") || first == "localhost")
        registry = hasRegistry && first != "index.docker.io" ? first.lowercased() : "docker.io"
        let path = hasRegistry ? name.dropFirst(first.count + 1) : name
        let isOfficial = registry == "docker.io" && !path.contains("/")
        guard let repository = Repository(isOfficial ? "library/\(path)" : String(path)) else { return nil }
        self.repository = repository
    }

    /// The manifest that the name selects. A digest takes precedence over a tag.
    public var manifest: ManifestReference { digest.map { .digest($0) } ?? .tag(tag ?? "latest") }

    /// Returns the repository of the hub's registry that mirrors this image for a project:
    /// `PROJECT/REGISTRY/REPOSITORY`, with `_` in place of the colon before a port. `nil` if that name is invalid.
    public func mirror(in project: String) -> Repository? {
        Repository("\(project)/\(registry.replacing(":", with: "_"))/\(repository)")
    }

    public var description: String {
        "\(registry)/\(repository)" + (tag.map { ":\($0)" } ?? "") + (digest.map { "@\($0)" } ?? "")
    }
}
