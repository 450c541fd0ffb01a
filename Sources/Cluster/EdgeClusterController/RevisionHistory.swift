import ControlLoop
import CorbelAPI
import Revisions

/// The revisions that a cluster's spec has resolved to so far.
struct RevisionHistory {
    let all: [ClusterRevision]
    let latest: ClusterRevision?
    let running: ClusterRevision?
    let origins: UpdateOrigins
    /// The newest Kubernetes version on any host.
    let newestKubernetes: SemanticVersion?
    /// The names of the layers that have secret values in any revision, sorted.
    let layersWithSecrets: [String]

    init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        all = snapshot.list(ClusterRevision.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        layersWithSecrets = Set(all.flatMap(\.secretKeys.keys)).sorted()
        latest = all.max { $0.precedes($1) }
        running = all.first { $0.name == cluster.currentRevision }
        let updates = snapshot.list(ClusterUpdate.self, namespace: cluster.namespace, with: .cluster, cluster.name)
        origins = UpdateOrigins(current: cluster.currentRevision, revisions: all, updates: updates)
        newestKubernetes = origins.newestKubernetes(on: PlannedHost.active(of: cluster, in: cluster.acceptedPools))
    }

    /// Completes a resolution of the cluster's profiles with its settings and its revert.
    func completing(
        _ resolution: Resolution, of cluster: EdgeCluster, with settings: ResolvedSettings
    ) -> Resolution {
        let whole = settings.added(to: resolution)
        guard case .resolved(let resolved) = whole else { return whole }
        return resolved.reverted(in: cluster, among: all, running: running, newestKubernetes: newestKubernetes)
    }

    /// Returns the input of the next resolution.
    func input(of cluster: EdgeCluster, in snapshot: Snapshot) -> ResolutionInput {
        var input = ResolutionInput(
            of: cluster, profiles: snapshot.list(ClusterProfile.self, namespace: cluster.namespace),
            packs: snapshot.list(Pack.self, namespace: cluster.namespace), running: running,
            newestKubernetes: newestKubernetes
        ) { snapshot.get(Secret.self, namespace: cluster.namespace, name: $0) }
        input.predatesPodSecurity = all.contains(where: \.predatesPodSecurity)
        return input
    }
}
