import OCI

/// An endpoint of the OCI distribution specification.
enum RegistryRoute: Hashable {
    case base
    case catalog
    case blob(Digest, Repository)
    case manifest(ManifestReference, Repository)
    case tags(Repository)
    case referrers(Digest, Repository)
    case newUpload(Repository)
    case upload(id: String, Repository)

    /// Parses a path from its end, because the name of a repository may contain words such as `blobs`.
    init(path: String) throws(RegistryError) {
        let segments = path.split(separator: "/").dropFirst().map(String.init)
        let last = segments.last ?? ""
        func repository(before count: Int) throws(RegistryError) -> Repository {
            let name = segments.dropLast(count).joined(separator: "/")
            guard let repository = Repository(name) else {
                throw RegistryError(
                    400, .nameInvalid,
                    "\"\(name.prefix(300))\" is not a repository: expected PROJECT/NAME in lower case")
            }
            return repository
        }
        switch (segments.dropLast().last ?? "", last) {
        case ("", ""): self = .base
        case ("", "_catalog"): self = .catalog
        case ("blobs", "uploads"): self = .newUpload(try repository(before: 2))
        case ("blobs", _): self = .blob(try Digest(parameter: last), try repository(before: 2))
        case ("referrers", _): self = .referrers(try Digest(parameter: last), try repository(before: 2))
        case ("tags", "list"): self = .tags(try repository(before: 2))
        case ("manifests", _):
            guard let reference = ManifestReference(last) else {
                let message = "\"\(last.prefix(150))\" is neither a tag nor a SHA-256 digest"
                throw last.contains(":")
                    ? RegistryError(400, .digestInvalid, message) : RegistryError(404, .manifestUnknown, message)
            }
            self = .manifest(reference, try repository(before: 2))
        case ("uploads", _) where segments.dropLast(2).last == "blobs":
            guard last.count == 36, last.allSatisfy({ $0.isASCII && ($0.isHexDigit || $0 == "-") }) else {
                throw .unknownUpload
            }
            self = .upload(id: last, try repository(before: 3))
        default: throw RegistryError(404, .unsupported, "the path is not an endpoint of the OCI distribution API")
        }
    }

    /// Returns the permission that a method needs; `nil` if the endpoint does not have the method.
    func access(for method: String) -> RegistryAccess? {
        switch (self, method == "HEAD" ? "GET" : method) {
        case (.base, "GET"), (.catalog, "GET"): .signIn
        case (.blob(let digest, let repository), "GET"): .pullBlob(digest, repository)
        case (.manifest(let reference, let repository), "GET"): .pullManifest(reference, repository)
        case (.tags(let repository), "GET"), (.referrers(_, let repository), "GET"): .list(repository)
        case (.blob(_, let repository), "DELETE"), (.manifest(_, let repository), "DELETE"): .delete(repository)
        case (.manifest(_, let repository), "PUT"), (.newUpload(let repository), "POST"): .push(repository)
        case (.upload(_, let repository), let method) where ["GET", "PATCH", "PUT", "DELETE"].contains(method):
            .push(repository)
        default: nil
        }
    }
}

extension Digest {
    init(parameter text: String) throws(RegistryError) {
        guard let digest = Digest(text) else {
            throw RegistryError(
                400, .digestInvalid,
                "\"\(text.prefix(150))\" is not a digest: expected sha256: and 64 hexadecimal digits")
        }
        self = digest
    }
}

extension RegistryError {
    static var unknownUpload: RegistryError {
        RegistryError(404, .uploadUnknown, "the upload does not exist or has expired: start it again")
    }
}
