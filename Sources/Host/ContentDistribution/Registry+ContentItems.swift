import ContentStore
import CorbelAPI
import OCI
import Registry

extension ContentSource {
    /// Returns the manifests of an image for this host's platform, the one that `reference` names last; `nil` if the
    /// source lacks one of them.
    func manifests(ofImage reference: ManifestReference, in repository: Repository) async throws -> [ImageManifest]? {
        guard let root = try await manifest(reference, in: repository) else { return nil }
        do {
            return try await manifests(from: root, in: repository, platforms: [Architecture.local.platform])
        } catch let error as StatusError where error.reason == .notFound {
            return nil
        }
    }
}

extension Registry {
    /// Whether an item is complete. An image with a damaged manifest counts as missing, and is fetched again.
    func contains(_ item: ContentItem) async throws -> Bool {
        switch item {
        case .blob(let digest, let area): try await size(ofBlob: digest, in: area.repository) != nil
        case .image(let repository, let reference): (try? await manifests(ofImage: reference, in: repository)) != nil
        }
    }

    /// Returns the tags under which the cached images among `items` may have signatures and other attachments.
    func attachmentTags(of items: Set<ContentItem>) async throws -> Set<ContentItem> {
        var tags: Set<ContentItem> = []
        for case .image(let repository, let reference) in items {
            guard let digest = try await manifest(reference, in: repository)?.digest else { continue }
            for kind in AttachmentTag.Kind.allCases {
                tags.insert(.image(repository, .tag(AttachmentTag(kind, of: digest).description)))
            }
        }
        return tags
    }

    /// Removes everything that is neither part of `items` nor attached to them. Nothing may write meanwhile.
    func removeAll(except items: Set<ContentItem>) async throws {
        var kept: [Repository: Set<Digest>] = [:]
        for item in items.union(try await attachmentTags(of: items)) {
            switch item {
            case .blob(let digest, let area): kept[area.repository, default: []].insert(digest)
            case .image(let repository, let reference):
                // The other entries of an index are there for the hosts of another architecture.
                for manifest in try await manifests(ofImage: reference, in: repository) ?? [] {
                    kept[repository, default: []].formUnion([manifest.digest] + manifest.manifests.map(\.digest))
                }
            }
        }
        for area in ContentItem.Area.allCases {
            for (repository, digest) in try await manifests(in: area.rawValue)
            where kept[repository]?.contains(digest) != true {
                try await removeManifest(.digest(digest), in: repository)
            }
            try await collectGarbage(in: area.rawValue, keeping: kept[area.repository] ?? [], gracePeriod: .zero)
        }
    }
}
