import CorbelAPI
import ResourceClient

/// Finds the clusters that the objects of a few sites can affect, without reading those of the other sites.
enum AffectedClusters {
    /// Above this number of objects, listing a project takes fewer requests.
    static let limit = 100

    /// Returns the live clusters that are among the objects, or that refer to one of them; `nil` if the objects are
    /// many, or include a profile or a pack, which any cluster may use.
    static func of(_ objects: [Unstructured], _ client: any ResourceClient) async throws -> [EdgeCluster]? {
        let isShared = objects.contains { $0.hasKind(ClusterProfile.groupKind) || $0.hasKind(Pack.groupKind) }
        guard !isShared, objects.count <= limit else { return nil }
        var clusters: [EdgeCluster] = []
        for object in objects {
            let namespace = object.namespace
            let name = object.name
            var hosts: [EdgeHost] = []
            var names: [String] = []
            switch object.groupKind {
            case EdgeCluster.groupKind: names = [name]
            case EdgeHost.groupKind:
                clusters += try await client.list(EdgeCluster.self, namespace: namespace, with: .host, name)
                hosts = try await client.find(EdgeHost.self, namespace: namespace, names: [name])
            case Secret.groupKind:
                clusters += try await client.list(EdgeCluster.self, namespace: namespace, with: .secret, name)
                hosts = try await client.list(EdgeHost.self, namespace: namespace, with: .secret, name)
            default: continue
            }
            names += Set(hosts.compactMap(\.consumerCluster))
            guard clusters.count + names.count <= limit else { return nil }
            clusters += try await client.find(EdgeCluster.self, namespace: namespace, names: names)
        }
        return clusters
    }
}
