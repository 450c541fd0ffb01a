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
        var keys: Set<ObjectKey> = []
        for object in objects {
            let namespace = object.namespace
            let name = object.name
            var users: [EdgeCluster] = []
            var hosts: [EdgeHost] = []
            switch object.groupKind {
            case EdgeCluster.groupKind: keys.insert(object.key)
            case EdgeHost.groupKind:
                users = try await client.list(EdgeCluster.self, namespace: namespace, with: .host, name)
                hosts = try await client.find(EdgeHost.self, namespace: namespace, names: [name])
            case Secret.groupKind:
                // A registry's credentials decide whether packs can be imported.
                let registries = try await client.list(PackRegistry.self, namespace: namespace)
                if registries.contains(where: { $0.secretName == name }) { return nil }
                users = try await client.list(EdgeCluster.self, namespace: namespace, with: .secret, name)
                hosts = try await client.list(EdgeHost.self, namespace: namespace, with: .secret, name)
            default: continue
            }
            let names = users.map(\.name) + hosts.compactMap(\.consumerCluster)
            keys.formUnion(names.map { EdgeCluster.key(namespace: namespace, name: $0) })
            guard keys.count <= limit else { return nil }
        }
        return try await clusters(keys, client)
    }

    /// Returns those of the clusters that exist.
    static func clusters(_ keys: some Sequence<ObjectKey>, _ client: any ResourceClient) async throws -> [EdgeCluster] {
        var clusters: [EdgeCluster] = []
        for key in keys.sorted() { if let object = try await client.find(key) { clusters.append(EdgeCluster(object)) } }
        return clusters
    }
}
