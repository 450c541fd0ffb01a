public import ContentStore
public import CorbelAPI
import ImageFormat
import OCI
import Planning
public import ResourceClient
import Revisions

/// Reads the trailers of image files, for the checks of `ImageCheck` and `HostSoftware`.
public struct SoftwareChecker: Sendable {
    private let client: any ResourceClient
    private let registry: any ContentSource
    /// The clusters of a fleet share their images.
    private let cache = SharedCache<Digest, ImageSummary>(limit: 4 << 20)

    public init(client: any ResourceClient, registry: any ContentSource) {
        self.client = client
        self.registry = registry
    }

    /// Returns the problems of a change from `running` to `target`, each once for all architectures, and the
    /// signers for `ContentCheck.imageSigners`.
    func check(
        _ target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> (findings: [Finding], signers: [String: String]) {
        var findings: [Finding] = []
        var signers: [String: String] = [:]
        for pool in target.distinctPools(after: running) {
            let own = try await checkPool(target.forPool(pool), after: running?.forPool(pool), in: cluster)
            for finding in own.findings where !findings.contains(finding) { findings.append(finding) }
            signers.merge(own.signers) { $1 }
        }
        return (findings, signers)
    }

    private func checkPool(
        _ target: ClusterRevision, after running: ClusterRevision?, in cluster: EdgeCluster
    ) async throws -> (findings: [Finding], signers: [String: String]) {
        var summaries: [String: ImageSummary] = [:]
        for case let revision? in [target, running] {
            for image in revision.imageFiles where summaries[image] == nil {
                summaries[image] = try await summary(of: image, in: target.namespace)
            }
        }
        var hosts: [EdgeHost] = []
        if target.isAgentMode {
            let names = cluster.pools.flatMap { pool -> [String] in pool.hosts + pool.spares }
            hosts = try await client.find(
                EdgeHost.self, namespace: cluster.namespace, names: Array(names.prefix(EdgeCluster.hostLimit)))
        }
        let images = ImageCheck(of: target, after: running, summaries: summaries)
        let inventories = images.usableInventories
        var seen: Set<Finding> = []
        let ofSoftware = target.architectures.flatMap { architecture -> [Finding] in
            let software = { HostSoftware(of: $0, on: architecture, inventories: inventories, hosts: hosts) }
            let previous = running?.architectures.contains(architecture) == true ? running : nil
            return software(target).findings(after: previous.map(software)).filter { seen.insert($0).inserted }
        }
        return (images.findings + ofSoftware, images.signers)
    }

    /// Returns `nil` if the project lacks the image, or if it is not a valid image file.
    public func inventory(of image: String, in project: String) async throws -> ImageInventory? {
        try await summary(of: image, in: project)?.inventory
    }

    /// Returns `nil` if the project lacks the image.
    private func summary(of image: String, in project: String) async throws -> ImageSummary? {
        guard let digest = ImageDigest.of(reference: image).flatMap({ Digest($0) }),
            let size = try await registry.size(ofImage: image, in: project)
        else { return nil }
        let bytes = ImageBytes(blob: digest, size: size, in: .content(of: project), of: registry)
        return try await cache.value(for: digest) {
            let summary = try await ImageSummary(of: bytes)
            return (summary, 1024 + (summary.inventory?.json.encoded.count ?? 0))
        }
    }
}
