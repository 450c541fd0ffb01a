import ClusterControllers
import CorbelAPI
import OCI
import Revisions

/// What a site keeps so that it needs no hub, and which hosts may read it.
public struct SiteContent: Sendable, Hashable {
    /// The content that a revision refers to.
    public struct Revision: Sendable, Hashable {
        var name: String
        /// The content of the layers, and their container images.
        var items: [ContentItem] = []
        var systems: [ContentItem] = []
        /// The Kubernetes images and the agent images.
        var programs: [ContentItem] = []
        /// Whether it has images for both architectures.
        var isMixed = false

        public init(name: String, items: [ContentItem] = [], systems: [ContentItem] = []) {
            self.name = name
            self.items = items
            self.systems = systems
        }

        /// The images that hosts download in their tasks.
        var hostImages: [ContentItem] { systems + programs }
    }

    /// The targets of approved updates, then the current revision.
    public var needed: [Revision] = []
    /// The revisions that a revert returns to.
    var previous: [Revision] = []
    /// The hosts of the cluster.
    var roles: [String: HostPool.Role] = [:]

    /// Returns the names of the revisions to keep. An update that awaits approval causes no download.
    static func revisions(of cluster: EdgeCluster, updates: [ClusterUpdate]) -> (needed: [String], previous: [String]) {
        let own = updates.filter { $0.clusterName == cluster.name }
        let open = own.filter { !$0.isFinal && ($0.isApproved || $0.startedAt != nil) }
        let current = cluster.currentRevision ?? cluster.latestRevision
        // An update that was aborted may have changed hosts or layers.
        let unfinished = own.filter { $0.startedAt != nil && $0.fromRevision == current }
        let needed = unique(open.map(\.toRevision) + [current].compactMap(\.self) + unfinished.map(\.toRevision))
        let involved = (open + own.filter { $0.toRevision == current }).flatMap(\.revisions)
        return (needed, unique(involved).filter { !needed.contains($0) })
    }

    /// Returns the roles of the hosts that are joining the cluster, are in it, or have yet to leave it.
    static func roles(in cluster: EdgeCluster) -> [String: HostPool.Role] {
        var roles: [String: HostPool.Role] = [:]
        for pool in cluster.acceptedPools { for host in pool.hosts { roles[host] = pool.role } }
        for host in cluster.members where roles[host] == nil { roles[host] = .worker }
        for host in cluster.controlPlaneMembers { roles[host] = .controlPlane }
        for host in cluster.revokedHosts { roles[host] = nil }
        return roles
    }

    /// Whether a host may read an item.
    ///
    /// - Parameter isCached: Whether the item is at hand. Otherwise this host would fetch it with its own permissions,
    ///   and the digest of a blob may be that of a layer's content.
    func allows(_ host: String, toRead item: ContentItem, isCached: Bool) -> Bool {
        guard let role = roles[host] else { return false }
        guard role != .controlPlane, case .blob(_, let area) = item else { return true }
        return area != .layers && (isCached || (needed + previous).contains { $0.hostImages.contains(item) })
    }

    private static func unique(_ names: [String]) -> [String] {
        var seen: Set = [""]
        return names.filter { seen.insert($0).inserted }
    }
}

extension SiteContent.Revision {
    init(_ revision: ClusterRevision) {
        let layers = revision.layerContents.compactMap { Digest($0.digest) }.map { ContentItem.blob($0, .layers) }
        let images = revision.containerImages.compactMap { ContentItem(image: $0) }
        self.init(name: revision.name, items: layers + images, systems: Self.files(revision.systemImages))
        programs = Self.files(revision.kubernetesImages + revision.agentImages)
        isMixed = revision.architectures.count > 1
    }

    private static func files(_ images: [String]) -> [ContentItem] {
        images.compactMap { ImageDigest.of(reference: $0) }.compactMap { ContentItem(hostImage: $0) }
    }
}
