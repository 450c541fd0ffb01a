public import ControlLoop
public import CorbelAPI
import Revisions

/// The objects that move with a cluster, as its source hub has them.
public struct MovedObjects: Sendable {
    public let cluster: EdgeCluster
    let source: Snapshot

    public init(of cluster: EdgeCluster, in source: Snapshot) {
        self.cluster = cluster
        self.source = source
    }

    /// The hosts that the cluster has claimed.
    public var hosts: [EdgeHost] { related(EdgeHost.self) }
    public var revisions: [ClusterRevision] { related(ClusterRevision.self) }
    public var snapshots: [EtcdSnapshot] { related(EtcdSnapshot.self).filter { !$0.isDeleting } }
    public var updates: [ClusterUpdate] { related(ClusterUpdate.self) }

    /// The profiles of the spec, and those of earlier revisions, to which users may revert.
    var profiles: [ClusterProfile] {
        let all = source.list(ClusterProfile.self, namespace: cluster.namespace)
        let named = cluster.profiles.compactMap { $0.profile(among: all)?.name }
        let used: [RevisionProfile] = revisions.flatMap { $0.profiles }
        return all.filter { profile in
            named.contains(profile.name)
                || used.contains { $0.name == profile.profileName && $0.version == profile.version }
        }
    }

    /// The packs of the profiles, and those of the minor versions of Kubernetes that the cluster has yet to pass.
    public var packs: [Pack] {
        let layers: [ProfileLayer] = profiles.flatMap { $0.layers + cluster.revertedEdits.layers(of: $0) }
        let used: [PackReference] = layers.compactMap { $0.pack }
        let all = source.list(Pack.self, namespace: cluster.namespace)
        let named = all.filter { pack in used.contains { $0.name == pack.packName && $0.version == pack.version } }
        guard let running = SemanticVersion(cluster.kubernetesVersion ?? "", allowingV: true) else { return named }
        let steps = named.filter { $0.layer == .k8s }.flatMap { target -> [String] in
            let minor = min(SemanticVersion(target.version)?.minor ?? 0, running.minor + 50)
            return stride(from: running.minor + 1, to: minor, by: 1).compactMap {
                all.newest(target.packName, in: "\(running.major).\($0)")?.name
            }
        }
        let names = Set(named.map(\.name) + steps)
        return all.filter { names.contains($0.name) }
    }

    /// The names of all Secrets that move if they exist. They follow from the cluster and its hosts.
    public var secretNames: [String] {
        sharedSecretNames + cluster.layerSecretNames + [ObjectName.origin(cluster.name)]
    }

    /// The keys of all objects besides the EdgeCluster.
    public var keys: [ObjectKey] {
        let groups: [[ObjectKey]] = [
            shared.map(\.key), layerSecrets.map(\.key), [origin.secret.key], hosts.map(\.key), revisions.map(\.key),
            updates.map(\.key), snapshots.map(\.key),
        ]
        return Array(groups.joined())
    }

    /// The objects that do not belong to the cluster alone. A move neither changes nor deletes them.
    var shared: [Unstructured] {
        let groups: [[JSONValue]] = [
            packs.map(\.json), profiles.map(\.json), sharedSecretNames.compactMap { secret($0)?.json },
        ]
        return groups.joined().map { Unstructured(json: $0) }
    }

    var layerSecrets: [Secret] { cluster.layerSecretNames.compactMap(secret) }
    var origin: ClusterOrigin { ClusterOrigin(of: cluster, find: secret) }
    var firstUID: String { cluster.assignedHub?.clusterUID ?? cluster.uid }

    private var sharedSecretNames: [String] {
        let ofHosts: [String] = hosts.flatMap {
            [$0.site.secretName, $0.bmc?.credentialsFrom?.name, ObjectName.recoveryKey(ofHost: $0.name)].compactMap(
                \.self)
        }
        let buckets: [String] = snapshots.compactMap { $0.bucket?.credentialsFrom?.name }
        return Set(
            [
                cluster.referencedSecretNames, cluster.siteSecretNames, ofHosts, buckets,
                [ObjectName.snapshotKey(cluster.name)],
            ].joined()
        )
        .sorted()
    }

    private func secret(_ name: String) -> Secret? { source.get(Secret.self, namespace: cluster.namespace, name: name) }

    private func related<Kind: TypedResource>(_ kind: Kind.Type) -> [Kind] {
        source.list(kind, namespace: cluster.namespace, with: .cluster, cluster.name)
    }
}
