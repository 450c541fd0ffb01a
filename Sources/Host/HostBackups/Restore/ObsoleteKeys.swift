import CorbelAPI
import Datastores

/// Selects what a restore removes from a snapshot before any API server reads it, so that none of it ever acts
/// (docs/decisions/restore.md). It goes by keys alone, since values may be encrypted.
public struct ObsoleteKeys: Sendable {
    private static let clusterAPIGroups = [
        APIGroup.cluster, APIGroup.controlPlane, APIGroup.bootstrap, APIGroup.infrastructure, APIGroup.providers,
    ]

    /// The namespace and the name of the EdgeCluster.
    let namespace: String
    let cluster: String
    /// Whether volumes are restored too, so that no pod may exist before their data is back.
    public var restoresVolumes = false

    public init(namespace: String, cluster: String) {
        self.namespace = namespace
        self.cluster = cluster
    }

    /// Removes them from a snapshot.
    ///
    /// - Parameter root: The prefix of the keys of all objects.
    func remove(from datastore: any ScratchDatastore, below root: String) async throws {
        let keys = try await datastore.keys(below: root).map { String($0.dropFirst(root.count)) }
        // A site of 0.1.0 has its objects in the project's namespace.
        let obsolete = Set([namespace, ObjectName.reservedNamespace].flatMap { select(from: keys, in: $0) })
        try await datastore.remove(obsolete.sorted().map { root + $0 })
    }

    private func select(from keys: [String], in namespace: String) -> [String] {
        func names(below prefix: String) -> [String] {
            keys.filter { $0.hasPrefix(prefix) }.map { String($0.dropFirst(prefix.count)) }
        }
        // The API server stores Nodes under their former name.
        let hosts = names(below: "minions/")
        let configs = names(below: "\(APIGroup.bootstrap)/\(HostConfig.definition.plural)/\(namespace)/")
        // Users may have Cluster API objects of their own, even of a cluster whose name starts like this one's.
        let others = names(below: "\(APIGroup.cluster)/\(Cluster.definition.plural)/\(namespace)/")
            .filter { $0.hasPrefix("\(cluster)-") }
        func isOfCluster(_ name: String) -> Bool {
            func isDerived(from owner: String) -> Bool { name == owner || name.hasPrefix("\(owner)-") }
            return isDerived(from: cluster) && (configs.contains(name) || !others.contains(where: isDerived))
        }
        let secrets = Set(configs.filter(isOfCluster).map { ObjectName.bootstrapSecret($0) })
        return keys.filter { key in
            let parts = key.split(separator: "/").map(String.init)
            guard let first = parts.first, let name = parts.last, parts.count > 1 else { return false }
            switch first {
            case "minions", "csinodes", "masterleases": return true
            case APIGroup.corbel: return parts[1] != VolumeBackup.definition.plural
            case "pods" where restoresVolumes, "volumeattachments" where restoresVolumes: return true
            case "leases": return ["kube-node-lease", "kube-system"].contains(parts[1])
            // A joining host looks for the datastore's members among the mirror pods.
            case "pods": return parts[1] == "kube-system" && hosts.contains { name.hasSuffix("-\($0)") }
            // K3s and RKE2 would refuse a new host that has the name of a former one.
            case "secrets" where parts[1] == "kube-system" && name.contains(".node-password."): return true
            case "secrets": return parts[1] == namespace && secrets.contains(name)
            default:
                return Self.clusterAPIGroups.contains(first) && parts.count == 4 && parts[2] == namespace
                    && isOfCluster(name)
            }
        }
    }
}
