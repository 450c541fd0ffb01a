import OCI
import Storage

/// The layout of a registry's storage.
///
///     blobs/PROJECT/DIGEST                            a blob
///     blobs/PROJECT/.DIGEST.used                      written when an existing blob is pushed again
///     blobs/PROJECT/.ID.upload                        an unfinished upload
///     repositories/NAME/_manifests/DIGEST             a manifest
///     repositories/NAME/_tags/TAG                     the digest of a manifest
///     repositories/NAME/_referrers/SUBJECT/DIGEST     the descriptor of a manifest that has a subject
///
/// No component of a repository's name starts with `_` or `.`. Whatever starts with `.` is temporary.
enum StorageKey {
    static let blobs = "blobs"
    static let repositories = "repositories"

    static func project(of key: String) -> String { String(key.split(separator: "/").dropFirst().first ?? "") }

    static func blob(_ digest: Digest, in repository: Repository) -> String {
        "\(blobs)/\(repository.project)/\(digest.hexadecimal)"
    }

    /// Returns the blob that has a key; `nil` for the key of any other file.
    static func blob(at key: String) -> (Digest, Repository)? {
        let parts = key.split(separator: "/")
        guard parts.count == 3, parts[0] == blobs, let digest = Digest("sha256:\(parts[2])"),
            let repository = Repository("\(parts[1])/content")
        else { return nil }
        return (digest, repository)
    }

    static func use(of digest: Digest, in repository: Repository) -> String {
        "\(blobs)/\(repository.project)/.\(digest.hexadecimal).used"
    }

    static func upload(_ id: String, in repository: Repository) -> String {
        "\(blobs)/\(repository.project)/.\(id).upload"
    }

    static func manifest(_ digest: Digest, in repository: Repository) -> String {
        "\(repositories)/\(repository)/_manifests/\(digest.hexadecimal)"
    }

    static func tags(in repository: Repository) -> String { "\(repositories)/\(repository)/_tags" }

    static func referrers(of subject: Digest, in repository: Repository) -> String {
        "\(repositories)/\(repository)/_referrers/\(subject.hexadecimal)"
    }
}

extension StoredFile {
    var project: String { StorageKey.project(of: key) }

    var isTemporary: Bool { key.contains("/.") }

    /// The digest in the name of a blob or a manifest.
    var digest: Digest? { Digest("sha256:\(name)") }

    /// The repository of a manifest; `nil` for any other file.
    var repositoryOfManifest: Repository? { repository(ofDirectory: "_manifests") }

    /// The repository of a tag; `nil` for any other file.
    var repositoryOfTag: Repository? { repository(ofDirectory: "_tags") }

    private func repository(ofDirectory directory: Substring) -> Repository? {
        let components = key.split(separator: "/")
        guard components.dropLast().last == directory, !isTemporary else { return nil }
        return Repository(components.dropFirst().dropLast(2).joined(separator: "/"))
    }
}
