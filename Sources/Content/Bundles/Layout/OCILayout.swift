public import ContentStore
import CorbelAPI
public import Effects
public import OCI

/// Images in a directory or in an uncompressed tar archive (OCI image specification, "Image Layout").
///
/// A layout has no repositories and, except for attachments, no tags, so content is read by its digest.
public struct OCILayout: ContentSource {
    /// The annotation with the name of a manifest in the index.
    static let nameAnnotation = "org.opencontainers.image.ref.name"
    static let indexFile = "index.json"
    private static let memberLimit = 200_000

    public let path: String
    private let files: any FileReader
    /// The offsets of each file in an archive; `nil` for a directory.
    private let members: [String: Range<Int64>]?
    /// The attachments by their tags and by their subjects, after ``separateAttachments()``.
    private var tagged: [String: Descriptor] = [:]
    private var referring: [Digest: [Descriptor]] = [:]

    public init(directory: String, files: any FileReader) {
        path = directory
        self.files = files
        members = nil
    }

    /// Lists the members of an archive. Throws `corrupt` if it is not a whole tar archive.
    public init(archive: String, files: any FileReader) async throws {
        path = archive
        self.files = files
        members = try await Self.members(of: archive, files: files)
    }

    /// Returns the path of a blob within a layout.
    public static func file(of digest: Digest) -> String { "blobs/sha256/\(digest.hexadecimal)" }

    /// Reads `index.json`.
    func index() async throws -> ImageManifest {
        guard let bytes = try await bytes(ofFile: Self.indexFile) else {
            let remedy = "convert it with `skopeo copy docker-archive:FILE oci-archive:NEW`"
            throw EffectError(.invalid, "\(path) is not an OCI layout, because it has no index.json: \(remedy)")
        }
        return try ImageManifest(bytes: bytes)
    }

    /// Makes the signatures and other attachments in the index available as a registry would, and returns its other
    /// entries. If it has only attachments, returns those.
    mutating func separateAttachments() async throws -> [Descriptor] {
        let entries = try await index().manifests
        var images: [Descriptor] = []
        for entry in entries {
            let tag = ImageMirror.name(of: entry)?.tag ?? entry.annotations[Self.nameAnnotation] ?? ""
            if AttachmentTag(tag) != nil {
                tagged[tag] = entry
            } else if let subject = try await manifest(.digest(entry.digest), in: .unnamed)?.subject {
                referring[subject.digest, default: []].append(entry)
            } else {
                images.append(entry)
            }
        }
        return images.isEmpty ? entries : images
    }

    /// Reads a file that is no larger than a manifest; `nil` if it does not exist.
    func bytes(ofFile name: String) async throws -> [UInt8]? {
        guard let (file, range) = try await location(of: name) else { return nil }
        guard range.count <= ImageManifest.sizeLimit else {
            throw EffectError(.tooLarge, "\(path): \(name) is too long")
        }
        return try await files.read(file, at: range.lowerBound, count: range.count)
    }

    public func size(ofBlob digest: Digest, in _: Repository) async throws -> Int64? {
        try await location(of: Self.file(of: digest)).map { Int64($0.range.count) }
    }

    public func readBlob(_ digest: Digest, in _: Repository, from offset: Int64) async throws -> ByteStream {
        guard let (file, range) = try await location(of: Self.file(of: digest)) else {
            throw StatusError(.notFound, "\(path) lacks the blob \(digest)")
        }
        return files.stream(file, range: min(range.lowerBound + offset, range.upperBound)..<range.upperBound)
    }

    public func manifest(_ reference: ManifestReference, in _: Repository) async throws -> ImageManifest? {
        if case .tag(let tag) = reference, let entry = tagged[tag] { return try await manifest(entry) }
        guard case .digest(let digest) = reference, let bytes = try await bytes(ofFile: Self.file(of: digest)) else {
            return nil
        }
        guard Digest(of: bytes) == digest else { throw damaged("the manifest \(digest) has changed") }
        return try ImageManifest(bytes: bytes)
    }

    public func tags(in _: Repository) async throws -> [String] { tagged.keys.sorted() }

    public func referrers(of subject: Digest, in _: Repository) async throws -> [Descriptor] {
        referring[subject] ?? []
    }

    /// Returns the manifest of an entry of the index.
    func manifest(_ entry: Descriptor) async throws -> ImageManifest {
        guard let manifest = try await manifest(.digest(entry.digest), in: .unnamed) else {
            throw damaged("the manifest \(entry.digest) is missing")
        }
        return manifest
    }

    func damaged(_ problem: String) -> EffectError { Self.damaged(path, problem) }

    private static func damaged(_ path: String, _ problem: String) -> EffectError {
        EffectError(.corrupt, "\(path) is damaged: \(problem); copy it again")
    }

    private func location(of name: String) async throws -> (file: String, range: Range<Int64>)? {
        if let members { return members[name].map { (path, $0) } }
        return try await files.entry(at: "\(path)/\(name)").map { ("\(path)/\(name)", 0..<Int64($0.size)) }
    }

    private static func members(of path: String, files: any FileReader) async throws -> [String: Range<Int64>] {
        var members: [String: Range<Int64>] = [:]
        var (offset, extendedSize) = (Int64(0), Int64?.none)
        for _ in 0..<memberLimit {
            let block = try await files.read(path, at: offset, count: TarHeader.blockSize)
            guard block.count == TarHeader.blockSize else { throw damaged(path, "its end is missing") }
            if block.allSatisfy({ $0 == 0 }) { return members }
            guard var header = TarHeader(block) else { throw damaged(path, "byte \(offset) starts no tar header") }
            header.size = extendedSize ?? header.size
            offset += Int64(TarHeader.blockSize)
            extendedSize = nil
            if header.type == "0" { members[header.name] = offset..<offset + header.size }
            if header.type == "x" {
                let records = try await files.read(path, at: offset, count: Int(min(header.size, 4096)))
                let digits = TarHeader.value(of: "size", in: records[...]) ?? []
                extendedSize = UInt64(String(repairing: digits)).map { Int64(min($0, 1 << 56)) }
            }
            offset += header.size + Int64(header.padding)
        }
        throw EffectError(.tooLarge, "\(path) has more than \(memberLimit) files")
    }
}

extension Repository {
    /// The repository to pass to a source that has no repositories.
    static let unnamed = Repository.content(of: "layout")
}
