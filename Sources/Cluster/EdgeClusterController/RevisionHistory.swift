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

    /// Records on a new revision which texts it was resolved from, and who has changed its inputs.
    func recordOrigin(of next: inout ClusterRevision, _ cluster: EdgeCluster, in snapshot: Snapshot) {
        let project = cluster.namespace
        let stored = snapshot.list(ClusterProfile.self, namespace: project)
        let profiles = cluster.profiles.compactMap { $0.profile(among: stored) }
        let used = profiles.flatMap { $0.layers }.compactMap { $0.pack }
        let packs = snapshot.list(Pack.self, namespace: project).filter { pack in
            used.contains { $0.name == pack.packName && $0.version == pack.version }
        }
        let hosts = cluster.members.compactMap { snapshot.get(EdgeHost.self, namespace: project, name: $0) }
        let secrets = cluster.referencedSecretNames.compactMap {
            snapshot.get(Secret.self, namespace: project, name: $0)
        }
        let changes: [[LastChange?]] = [
            [cluster.lastChange], profiles.map(\.lastChange), hosts.map(\.lastChange), secrets.map(\.lastChange),
            // Uploading a pack changes no cluster, but replacing the one that it runs does.
            packs.filter { $0.generation > 1 }.map(\.lastChange),
        ]
        let since = latest?.lastChange?.time ?? latest?.creationTimestamp ?? Timestamp(seconds: 0)
        let recent = changes.joined().compactMap(\.self).filter { $0.time > since }
        var authors = Set(recent.map(\.author))
        // The new update replaces one that has not started, and has its changes too.
        if let latest, origins.start?.digest != latest.digest, let earlier = latest.lastChange {
            authors.formUnion(earlier.author.split(separator: ", ").map(String.init))
        }
        if let revert = cluster.revertApproval, revert.revision == next.name { authors = Set([revert.approver ?? ""]) }
        let names = authors.subtracting([""]).sorted().prefix(5).joined(separator: ", ")
        if !names.isEmpty { next.lastChange = LastChange(by: names, at: recent.map(\.time).max() ?? since) }
        next.recordSources(cluster, profiles)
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
