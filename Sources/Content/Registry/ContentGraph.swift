import CorbelAPI
import OCI
import Storage

/// What the manifests and tags of a project refer to.
struct ContentGraph {
    private(set) var manifests: [(repository: Repository, digest: Digest, written: Timestamp)] = []
    private(set) var tags: [ContentRoots.Tag: Digest] = [:]
    /// The manifests of OS images, Kubernetes images and agent images.
    private(set) var imageFiles: Set<Digest> = []
    /// For a blob or a manifest, what has to stay with it.
    private var edges: [Digest: [Digest]] = [:]

    init(of project: String, in registry: Registry) async throws {
        var read: Set<Digest> = []
        for file in try await registry.storage.files(below: "\(StorageKey.repositories)/\(project)") {
            if let repository = file.repositoryOfManifest, let digest = file.digest {
                manifests.append((repository, digest, file.modified))
                guard !read.contains(digest),
                    let manifest = try await registry.manifest(.digest(digest), in: repository)
                else { continue }
                read.insert(digest)
                add(manifest)
            } else if let repository = file.repositoryOfTag,
                let digest = try await registry.digest(of: .tag(file.name), in: repository)
            {
                tags[.init(file.name, in: repository)] = digest
                if let subject = AttachmentTag(file.name)?.subject { edges[subject, default: []].append(digest) }
            }
        }
    }

    private mutating func add(_ manifest: ImageManifest) {
        edges[manifest.digest, default: []] += Set((manifest.blobs + manifest.manifests).map(\.digest))
        if let subject = manifest.subject { edges[subject.digest, default: []].append(manifest.digest) }
        // Revisions name such an image by the digest of its file.
        guard manifest.isImageFile, let file = manifest.layers.first else { return }
        imageFiles.insert(manifest.digest)
        edges[file.digest, default: []].append(manifest.digest)
    }

    /// Returns a user for each blob and manifest that can be reached from the roots.
    func users(from roots: ContentRoots) -> [Digest: String] {
        let tagged = roots.tags.compactMap { tag, user in tags[tag].map { ($0, user) } }
        var users = roots.digests.merging(tagged, uniquingKeysWith: min)
        var pending = users.keys.sorted()
        while let digest = pending.popLast() {
            for next in edges[digest] ?? [] where users[next] == nil {
                users[next] = users[digest]
                pending.append(next)
            }
        }
        return users
    }
}
