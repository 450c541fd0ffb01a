import APIServer
import ClusterControllers
import ContentStore
import CorbelAPI
import HostRegistration
import OCI
import Registry
import ResourceClient
import Revisions
import Synchronization

/// Decides what a host may pull: the image files and container images of its cluster's revisions, and for a
/// control-plane host also the content of their layers. A host that is in no cluster may pull the image of its task,
/// and one that prepares a restore the archive of its snapshot. A container image includes its signatures, and
/// an image file the patches that yield it.
final class HostContent: Sendable {
    /// An image in the registry.
    private struct Image: Hashable {
        var repository: Repository
        var reference: ManifestReference
    }

    private static let cacheLimit = 2000
    /// The most manifests that are read for one image.
    private static let manifestLimit = 256

    private let registry: Registry
    private let client: any ResourceClient
    /// The manifests and blobs of images when they were last read. Only used to allow, so it never delays a new image.
    private let digests = Mutex<[Image: Set<Digest>]>([:])

    init(registry: Registry, client: any ResourceClient) {
        self.registry = registry
        self.client = client
    }

    func allows(_ access: RegistryAccess, _ user: UserInfo) async throws -> Bool {
        let requested: Image
        switch access {
        case .pullBlob(let digest, let repository):
            requested = Image(repository: repository, reference: .digest(digest))
        case .pullManifest(let reference, let repository):
            requested = Image(repository: repository, reference: reference)
        default: return false
        }
        if let image = requested.repository.patchedImage {
            guard try await allows(.pullBlob(image, .content(of: requested.repository.project)), user) else {
                return false
            }
            return try await isPatch(requested)
        }
        guard let host = HostIdentity(user), host.namespace == requested.repository.project,
            let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            edgeHost.isAuthorized(as: user)
        else { return false }
        if edgeHost.assignedTask?.target?.osDigest == requested.reference.description { return true }
        if requested.repository == .installers(of: host.namespace) {
            return edgeHost.annotation(EdgeHost.servedInstallerAnnotation) == requested.reference.description
        }
        if let name = edgeHost.restoreRequest?.snapshotName, requested.repository == .snapshot(name, of: host.namespace)
        {
            // A host may report any digest, but only the hub calls a snapshot in its registry stored.
            guard let snapshot = try await client.find(EtcdSnapshot.self, namespace: host.namespace, name: name)
            else { return false }
            return snapshot.phase == .stored && snapshot.bucket == nil
                && snapshot.digest == requested.reference.description
        }
        guard let consumer = edgeHost.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: consumer)
        else { return false }
        let name = requested.reference.description
        // Before the pivot, a host completes its task even if the cluster's spec has changed since.
        let machine = try await client.find(
            HostMachine.self, namespace: host.namespace, name: ObjectName.machine(host.name, of: cluster.name))
        let target = machine?.hostName == host.name ? machine?.task?.target : nil
        if target?.hasImage(name) == true { return true }
        return try await history(of: cluster, for: edgeHost) { revision in
            // A host may fetch the images of other pools for its neighbours.
            let states = revision.distinctPools().map { revision.forPool($0).hostState }
            if states.contains(where: { $0.hasImage(name) }) { return true }
            if revision.hasLayerContent(name) { return cluster.isOfControlPlane(host.name) }
            return try await images(of: revision, contain: requested)
        }
    }

    /// Returns the digest at which the newest approved revision of a host's cluster pins a tag; `nil` if the host
    /// follows that tag.
    ///
    /// - Throws: `notFound` if the tag needs a pin and has none, so that containerd turns to the image's own registry.
    func pin(ofTag tag: String, in repository: Repository, for host: HostIdentity) async throws -> Digest? {
        guard let edgeHost = try await client.find(EdgeHost.self, namespace: host.namespace, name: host.name),
            let name = edgeHost.consumerCluster,
            let cluster = try await client.find(EdgeCluster.self, namespace: host.namespace, name: name)
        else { return nil }
        var needsPin = false
        var digest: String?
        _ = try await history(of: cluster, for: edgeHost) { revision in
            let named = revision.layers.flatMap(\.images).first {
                guard let image = ImageReference($0) else { return false }
                return image.manifest == .tag(tag) && image.mirror(in: host.namespace) == repository
            }
            guard let named else { return false }
            needsPin = revision.imageDigests != nil
            guard try await isApproved(revision, of: cluster) else { return false }
            digest = revision.imageDigests?[named]
            return true
        }
        guard needsPin, digest == nil else { return digest.flatMap { Digest($0) } }
        throw StatusError(.notFound, "no approved revision of \(name) has a digest for the tag \(tag)")
    }

    private func isApproved(_ revision: ClusterRevision, of cluster: EdgeCluster) async throws -> Bool {
        let running = [cluster.currentRevision ?? cluster.latestRevision, cluster.pendingRestore?.firstRevision]
        if running.contains(revision.name) { return true }
        // The first revision has no update, and that of the latest may not exist yet.
        guard let update = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, name: revision.name)
        else { return revision.name != cluster.latestRevision }
        return (update.isApproved || update.startedAt != nil) && ![.aborted, .superseded].contains(update.phase)
    }

    /// The repositories of a project share their blobs, so a digest has to be that of a segment.
    private func isPatch(_ requested: Image) async throws -> Bool {
        guard case .digest(let digest) = requested.reference else { return true }
        let tags = try await registry.tags(in: requested.repository).map(ManifestReference.tag)
        return try await manifests(from: tags, in: requested.repository).contains {
            $0.layers.contains { $0.digest == digest }
        }
    }

    /// Whether a past, current or pending revision of the cluster matches.
    ///
    /// The hub cannot tell which of these a host needs: after an aborted update, a joining host starts with the
    /// revision that the control plane runs. Listing revisions would read those of the whole namespace, so this walks
    /// the chain of updates by name, newest first.
    private func history(
        of cluster: EdgeCluster, for host: EdgeHost, contains matches: (ClusterRevision) async throws -> Bool
    ) async throws -> Bool {
        let newest = [cluster.latestRevision, cluster.currentRevision].compactMap(\.self) + cluster.openUpdates
        var names = newest.sorted { ObjectName.order(ofRevision: $0) > ObjectName.order(ofRevision: $1) }[...]
        // No update leads to the revision of a snapshot.
        names += [host.restoreRequest?.target?.revision, cluster.pendingRestore?.firstRevision].compactMap(\.self)
        var seen: Set<String> = []
        while let name = names.popFirst() {
            guard !name.isEmpty, seen.insert(name).inserted,
                let revision = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name),
                // A compromised host could report another cluster's revision as `currentRevision`.
                revision.clusterName == cluster.name
            else { continue }
            if try await matches(revision) { return true }
            // An update has the name of the revision that it leads to.
            let update = try await client.find(ClusterUpdate.self, namespace: cluster.namespace, name: name)
            if let update { names += [update.fromRevision] + update.plan.hosts.compactMap(\.fromRevision) }
        }
        return false
    }

    private func images(of revision: ClusterRevision, contain requested: Image) async throws -> Bool {
        let servesAll = requested.repository == .content(of: revision.namespace)
        let images = revision.containerImages.compactMap { name -> Image? in
            guard let image = ImageReference(name), let repository = image.mirror(in: revision.namespace),
                servesAll || repository == requested.repository
            else { return nil }
            return Image(repository: repository, reference: image.manifest)
        }
        if images.contains(requested) { return true }
        let name = requested.reference.description
        guard let digest = Digest(name) ?? AttachmentTag(name)?.subject else { return false }
        if digests.withLock({ known in images.contains { known[$0]?.contains(digest) == true } }) { return true }
        for image in images where try await read(image).contains(digest) { return true }
        return false
    }

    /// Returns the digests of the manifests and blobs of an image and of its attachments, and remembers them.
    private func read(_ image: Image) async throws -> Set<Digest> {
        let own = try await manifests(from: [image.reference], in: image.repository)
        // A damaged signature must not keep hosts from the image.
        let attachments = (try? await registry.attachments(of: own.map(\.digest), in: image.repository)) ?? []
        let attached = try await manifests(from: attachments.map { .digest($0.root.digest) }, in: image.repository)
        let found = Set((own + attached).flatMap { [$0.descriptor] + $0.blobs + $0.manifests }.map(\.digest))
        digests.withLock { known in
            if known.count >= Self.cacheLimit { known = [:] }
            known[image] = found
        }
        return found
    }

    /// Returns the manifests that the registry has of `roots` and below them.
    private func manifests(from roots: [ManifestReference], in repository: Repository) async throws -> [ImageManifest] {
        var (found, pending): ([ImageManifest], _) = ([], roots[...])
        for _ in 0..<Self.manifestLimit {
            guard let reference = pending.popFirst() else { break }
            guard let manifest = try await registry.manifest(reference, in: repository) else { continue }
            found.append(manifest)
            pending += manifest.manifests.map { ManifestReference.digest($0.digest) }
        }
        return found
    }
}

extension ClusterRevision {
    fileprivate func hasLayerContent(_ digest: String) -> Bool { layerContents.contains { $0.digest == digest } }
}

extension HostState {
    fileprivate func hasImage(_ digest: String) -> Bool {
        hasSystem(digest) || variants.contains { $0.kubernetesDigest == digest || $0.agentDigest == digest }
    }
}
