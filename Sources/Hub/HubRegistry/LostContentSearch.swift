import APIMachinery
import Administration
import ContentStore
import CorbelAPI
import OCI
import Registry
import ResourceClient
import Revisions

/// Finds what the packs and the clusters of a project need, and the registry lacks.
struct LostContentSearch {
    private let project: String
    private let registry: Registry
    private let blobs: Set<String>
    /// Whether each container image that has been examined has all its blobs; `nil` if the project lacks it.
    private var images: [String: Bool?] = [:]
    private(set) var found: [LostContent] = []

    init(in project: String, client: any ResourceClient, registry: Registry) async throws {
        // Content is written before the objects that refer to it, so they are read first.
        let clusters = try await client.list(EdgeCluster.self, namespace: project)
        var packs: [(name: String, blobs: [BlobReference])] = []
        try await client.forEachObject(of: Pack.groupKind, namespace: project) {
            packs.append(($0.name, Pack($0).blobs))
        }
        self.project = project
        self.registry = registry
        blobs = Set(try await registry.blobs(in: .content(of: project)).map(\.digest.description))
        for pack in packs {
            for blob in pack.blobs where !blobs.contains(blob.digest) {
                add("the blob \(blob.digest)", of: "Pack \(pack.name)", in: nil, "push the pack or its bundle again")
            }
        }
        for cluster in clusters {
            let names = Set([cluster.currentRevision, cluster.latestRevision].compactMap(\.self)).sorted()
            for revision in try await client.find(ClusterRevision.self, namespace: project, names: names)
            where revision.clusterName == cluster.name {
                try await examine(revision, of: cluster)
            }
        }
    }

    private mutating func examine(_ revision: ClusterRevision, of cluster: EdgeCluster) async throws {
        let user = "ClusterRevision \(revision.name)"
        for layer in revision.layers {
            guard let digest = layer.content?.digest, !blobs.contains(digest) else { continue }
            let remedy = "run `corbel plan` with the profiles of this revision, which stores the layer again"
            add("the layer \(layer.name) (\(digest))", of: user, in: cluster.name, remedy)
        }
        // The preflight checks of an update report the images that it waits for.
        guard revision.name == cluster.currentRevision else { return }
        var lost = revision.imageFiles.filter { image in
            ImageDigest.of(reference: image).map { !blobs.contains($0) } ?? false
        }
        for image in Set(revision.layers.flatMap(\.images)).sorted() {
            if images[image] == nil { images[image] = .some(try await isComplete(image)) }
            if !(images[image].flatMap(\.self) ?? !cluster.isAirGapped) { lost.append(image) }
        }
        for image in lost {
            let remedy = "a new or restored host may need it: push it with `corbel image push`, or push its bundle"
            add("the image \(image)", of: user, in: cluster.name, remedy, isImage: true)
        }
    }

    private func isComplete(_ name: String) async throws -> Bool? {
        guard let image = ImageReference(name), let repository = image.mirror(in: project),
            let root = try await registry.manifest(image.manifest, in: repository)
        else { return nil }
        do {
            let parts = try await registry.manifests(from: root, in: repository).flatMap(\.blobs)
            return parts.allSatisfy { blobs.contains($0.digest.description) }
        } catch let error as StatusError where error.reason == .notFound {
            return false
        }
    }

    private mutating func add(
        _ content: String, of user: String, in cluster: String?, _ remedy: String, isImage: Bool = false
    ) {
        var lost = LostContent(json: [:])
        (lost.project, lost.user, lost.cluster) = (project, user, cluster)
        (lost.content, lost.remedy, lost.isImage) = (content, remedy, isImage)
        found.append(lost)
    }
}
