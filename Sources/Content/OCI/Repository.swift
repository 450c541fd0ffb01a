/// The name of a repository within a registry, such as `library/nginx`. It is safe to use as a relative path.
///
/// In the hub's registry, the first component is the project, and all repositories of a project share their blobs.
public struct Repository: Sendable, Hashable, Comparable, LosslessStringConvertible {
    public let description: String

    /// Returns `nil` if `text` is not a name by the OCI distribution specification.
    public init?(_ text: String) {
        let components = text.split(separator: "/", omittingEmptySubsequences: false)
        guard text.utf8.count <= 255, components.allSatisfy(Self.isValid) else { return nil }
        description = text
    }

    private init(valid text: String) { description = text }

    /// The repository through which a project's blobs are read and written without a manifest: the content of
    /// revisions, charts and OS images.
    ///
    /// - Parameter project: The name of a namespace.
    public static func content(of project: String) -> Repository { Repository(valid: "\(project)/content") }

    /// The repository of a project's installers, whose names are its tags.
    public static func installers(of project: String) -> Repository { Repository(valid: "\(project)/installers") }

    /// The repository in which the hub records the bundles that it has verified for a project.
    public static func bundles(of project: String) -> Repository { Repository(valid: "\(project)/corbel-bundles") }

    /// The repository through which the archive of an EtcdSnapshot is read. For a host, the name selects the
    /// permission.
    public static func snapshot(_ name: String, of project: String) -> Repository {
        Repository(valid: "\(project)/snapshots/\(name)")
    }

    /// The repository of the patches that yield an image file. The tag of each is the hexadecimal digest of the file
    /// that it starts from.
    public static func patches(to image: Digest, of project: String) -> Repository {
        Repository(valid: "\(project)/corbel-patches/\(image.hexadecimal)")
    }

    /// The image file whose patches are in this repository; `nil` for any other repository.
    public var patchedImage: Digest? {
        let image = Digest("sha256:" + description.suffix(64))
        return image.flatMap { self == .patches(to: $0, of: project) ? $0 : nil }
    }

    /// The first component.
    public var project: String { String(description.prefix { $0 != "/" }) }

    public static func < (left: Repository, right: Repository) -> Bool { left.description < right.description }

    /// Whether `component` has groups of lower-case letters and digits, separated by `.`, `_`, `__` or dashes.
    private static func isValid(_ component: Substring) -> Bool {
        let isAlphanumeric = { (character: Character) in
            character.isASCII && (character.isLowercase || character.isNumber)
        }
        guard component.first.map(isAlphanumeric) == true, component.last.map(isAlphanumeric) == true else {
            return false
        }
        return component.split(whereSeparator: isAlphanumeric).allSatisfy { separator in
            [".", "_", "__"].contains(separator) || separator.allSatisfy { $0 == "-" }
        }
    }
}
