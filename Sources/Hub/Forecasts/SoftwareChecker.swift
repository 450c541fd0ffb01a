public import ContentStore
public import CorbelAPI
import ImageFormat
import OCI
import Planning
public import ResourceClient
import Revisions

/// Reads the inventories of OS images and Kubernetes images, for the checks of `HostSoftware`.
public struct SoftwareChecker: Sendable {
    private let client: any ResourceClient
    private let registry: any ContentSource
    /// The clusters of a fleet share their images.
    private let cache = SharedCache<Digest, ImageInventory?>(limit: 4 << 20)

    public init(client: any ResourceClient, registry: any ContentSource) {
        self.client = client
        self.registry = registry
    }

    /// Returns the problems of a change from `running` to `target`, each once for all architectures.
    func findings(
        of target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> [Finding] {
        var inventories: [String: ImageInventory] = [:]
        for case let revision? in [target, running] {
            for image in revision.imageFiles where inventories[image] == nil {
                inventories[image] = try await inventory(of: image, in: target.namespace)
            }
        }
        var hosts: [EdgeHost] = []
        if target.isAgentMode {
            let names = cluster.pools.flatMap { pool -> [String] in pool.hosts + pool.spares }
            hosts = try await client.find(
                EdgeHost.self, namespace: cluster.namespace, names: Array(names.prefix(EdgeCluster.hostLimit)))
        }
        var seen: Set<Finding> = []
        return target.architectures.flatMap { architecture -> [Finding] in
            let software = { HostSoftware(of: $0, on: architecture, inventories: inventories, hosts: hosts) }
            let previous = running?.architectures.contains(architecture) == true ? running : nil
            return software(target).findings(after: previous.map(software)).filter { seen.insert($0).inserted }
        }
    }

    /// Returns `nil` if the project lacks the image, or if it is not a valid image file.
    public func inventory(of image: String, in project: String) async throws -> ImageInventory? {
        guard let digest = ImageDigest.of(reference: image).flatMap({ Digest($0) }),
            let size = try await registry.size(ofImage: image, in: project)
        else { return nil }
        let bytes = ImageBytes(blob: digest, size: size, in: .content(of: project), of: registry)
        return try await cache.value(for: digest) {
            do {
                let inventory = try await ImageFile(bytes)?.inventory()
                return (inventory, inventory?.json.encoded.count ?? 0)
            } catch let error as StatusError where error.reason == .notAcceptable {
                return (nil, 0)
            }
        }
    }
}
