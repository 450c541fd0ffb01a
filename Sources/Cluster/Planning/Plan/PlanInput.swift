import APIMachinery
import CorbelAPI
import EdgeClusterController
import Reports
import Revisions

/// The objects from which the plan of one cluster is computed.
struct PlanInput: Sendable {
    /// The live cluster; `nil` if it does not exist yet.
    var before: EdgeCluster?
    /// The cluster after the apply.
    var cluster: EdgeCluster
    var profiles: [ClusterProfile]
    var packs: [Pack]
    var registries: [PackRegistry]
    /// All Secrets of the namespace, by name.
    var projectSecrets: [String: Secret]
    /// The revisions as they are stored.
    var revisions: [ClusterRevision]
    var updates: [ClusterUpdate]
    var edgeHosts: [EdgeHost]
    let planning: any PlanningService

    /// The Secrets of `spec.variablesFrom`.
    var secrets: [Secret] { cluster.variableSecretNames.compactMap { projectSecrets[$0] } }

    /// - Parameter readsLayers: Whether the plan shows the objects that change, and not only that some do.
    /// - Throws: `UserFacingError` with all problems of the profiles.
    func plan(readsLayers: Bool = true) async throws -> ClusterPlan {
        let resolved = try await resolved()
        let revision = ClusterRevision.next(for: resolved, of: cluster, after: ownRevisions.max { $0.precedes($1) })
        let target = readsLayers ? try await planning.embedded(revision) : revision
        let originRevisions = readsLayers ? try await planning.embedded(origins: origins.revisions) : origins.revisions
        var plan = UpdatePlan(
            from: origins.replacing(originRevisions), to: target, hosts: hosts, pools: cluster.pools.map(\.name),
            layers: cluster.layers ?? [],
            warnings: resolved.warnings + userDataWarnings + supportWarnings(for: revision))
        plan.steps = resolved.steps
        let update = ownUpdates.first { $0.toRevision == revision.name && ($0.phase == .aborted || !$0.isFinal) }
        return ClusterPlan(
            namespace: cluster.namespace, plan: plan, revision: revision, embeddedRevision: target,
            embeddedOrigins: originRevisions,
            membership: MembershipChange.changes(
                from: before.map { $0.scaled($0.pools) } ?? [], to: cluster.scaled(cluster.pools)),
            provisioning: provisioning, update: plan.hasChanges ? update : nil, evictions: evictions)
    }

    private var evictions: [String] {
        cluster.pools.flatMap { pool -> [String] in
            // The control plane keeps its nodes if its pool is renamed.
            let former = before?.pools.first { $0.role == pool.role && ($0.name == pool.name || $0.role != .worker) }
            guard let former else { return [] }
            let hasRefuge = cluster.pools.contains { $0.name != pool.name && $0.evictingTaints.isEmpty }
            return pool.evictingTaints.filter { !former.evictingTaints.contains($0) }.map {
                "the pods of the pool \(pool.name) that do not tolerate "
                    + "\($0.key)\($0.value.isEmpty ? "" : "=\($0.value)")"
                    + ":NoExecute are evicted host by host, within their budgets and the maintenance windows"
                    + (hasRefuge ? "" : "; no other pool could run them, so they stay down, CoreDNS too")
            }
        }
    }

    /// Returns what the change adds that is not tested. A cluster that runs it already gets no warning.
    private func supportWarnings(for target: ClusterRevision) -> [Finding] {
        let warnings = supportWarnings(for: target, in: cluster)
        guard let before, let current else { return warnings }
        let known = supportWarnings(for: current, in: before)
        return warnings.filter { !known.contains($0) }
    }

    private func supportWarnings(for revision: ClusterRevision, in cluster: EdgeCluster) -> [Finding] {
        let system = packs.first { $0.packName == revision.osPack && $0.version == revision.osVersion }
        let warnings = SupportMatrix.warnings(
            for: revision, in: cluster, osRelease: system?.osRelease, hosts: edgeHosts)
        guard let provider = cluster.infrastructure?.provider,
            let warning = SupportMatrix.warning(forProvider: provider.rawValue)
        else { return warnings }
        return warnings + [warning]
    }

    private var hostsWithSettings: [EdgeHost] {
        edgeHosts.filter { $0.consumerCluster == cluster.name && ResolvedSettings.reads($0) }
    }

    /// The users' Secrets that the settings of the next revision come from.
    var settingsSecretNames: [String] {
        let proxies: [String?] = [cluster.siteProperties.secretName] + hostsWithSettings.map { $0.site.secretName }
        return Set((proxies + [cluster.userDataSecretName]).compactMap(\.self)).sorted()
    }

    /// The EdgeHosts and the Secrets that the settings come from.
    var settingsObjects: [Unstructured] {
        let secrets = settingsSecretNames.compactMap { projectSecrets[$0] }
        return hostsWithSettings.map { Unstructured($0) } + secrets.map { Unstructured($0) }
    }

    /// What the hub needs to resolve the cluster.
    var request: PlanRequest {
        let input = ResolutionInput(
            of: cluster, profiles: profiles, packs: packs, running: running,
            newestKubernetes: origins.newestKubernetes(on: hosts)
        ) { projectSecrets[$0] }
        var objects = input.objects + settingsObjects
        // The last valid user data applies only once the user's Secret is gone, since an invalid one fails the plan.
        if let name = cluster.userDataSecretName, projectSecrets[name] == nil,
            let document = projectSecrets[EdgeCluster.userDataDocumentName(cluster.name)]
        {
            objects.append(Unstructured(document))
        }
        let missing = input.missingPacks
        for registry in registries where missing.contains(where: { $0.registry == registry.name }) {
            objects.append(Unstructured(registry))
            if let secret = registry.secretName.flatMap({ projectSecrets[$0] }) { objects.append(Unstructured(secret)) }
        }
        // The next step of a CA rotation, and of a change of the endpoint, depends on these.
        var described = input.cluster
        described.currentRevision = before?.currentRevision
        described.latestRevision = before?.latestRevision
        if let before, let first = before.firstEndpoint {
            described.phase = before.phase
            described.firstEndpoint = first
        }
        return PlanRequest(
            cluster: described, objects: objects, newestKubernetes: input.newestKubernetes,
            predatesPodSecurity: ownRevisions.contains(where: \.predatesPodSecurity))
    }

    private func resolved() async throws -> ResolvedRevision {
        let problems: [String]
        do {
            switch try await planning.resolve(request) {
            case .resolved(let resolved):
                let reverted = resolved.reverted(
                    in: cluster, among: ownRevisions, running: running,
                    newestKubernetes: origins.newestKubernetes(on: hosts)
                ).checkingEncryptionKeys(
                    of: cluster, from: before?.currentRevision == nil ? UpdateOrigins(nil) : origins,
                    secret: { projectSecrets[$0] }, readYAML: Self.readYAML)
                if case .resolved(let content) = reverted { return content }
                problems = reverted.problems.map(\.description)
            case .invalid(let found): problems = found
            }
        } catch let error as StatusError where error.reason == .serviceUnavailable && error.connectionFailure == nil {
            var failure = UserFacingError(
                "\(cluster.name) cannot be planned: \(error.message)", hint: "try again later")
            failure.isTransient = true
            throw failure
        }
        throw UserFacingError(
            "\(cluster.name) cannot be planned", problems: problems,
            hint: (problems.contains { $0.contains("the variable is required and has no default") }
                ? "set each variable in spec.variables, or with --set NAME=VALUE" : "correct these problems")
                + "; nothing was changed")
    }

    /// The progress of a cluster that is still being provisioned.
    private var provisioning: String? {
        guard let before, before.isProvisioning else { return nil }
        return "\(before.readyHosts) of \(before.desiredHosts) hosts are ready"
    }

    var ownRevisions: [ClusterRevision] { revisions.filter { $0.clusterName == cluster.name } }

    /// The current revision; during provisioning, the latest one.
    var current: ClusterRevision? {
        let name = before?.currentRevision ?? before?.latestRevision
        return ownRevisions.first { $0.name == name }
    }

    /// The revision that a resolution continues. A pending cluster has installed nothing, so it starts anew.
    private var running: ClusterRevision? {
        before?.phase == .pending && before?.currentRevision == nil ? nil : current
    }

    var ownUpdates: [ClusterUpdate] { updates.filter { $0.clusterName == cluster.name } }

    /// The step durations observed in the cluster's past updates.
    var durations: StepDurations { StepDurations(observedIn: ownUpdates) }

    /// Runs the preflight checks of a plan.
    func preflight(of plan: ClusterPlan, content: ContentCheck? = nil, now: Timestamp) -> Preflight {
        Preflight(
            of: plan.plan, to: plan.revision, joining: joining(by: plan), isPending: before?.phase == .pending,
            cluster: cluster, hosts: edgeHosts, updates: ownUpdates, revisions: ownRevisions,
            imageBytes: plan.images.system.byteCount, poolBytes: plan.images.poolBytes,
            lacksImage: plan.images.system.isMissing,
            lacksKubernetesImage: plan.images.kubernetes.isMissing, content: content, now: now)
    }

    /// Returns the hosts that the plan adds; during provisioning, all hosts that are not claimed yet.
    private func joining(by plan: ClusterPlan) -> Set<String> {
        let added = plan.membership.filter(\.joins).map(\.host)
        guard before?.isProvisioning == true else { return Set(added) }
        let claimed = Set(edgeHosts.filter { $0.consumerCluster == cluster.name }.map(\.name))
        return Set(hosts.map(\.name)).subtracting(claimed)
    }

    private var origins: UpdateOrigins {
        UpdateOrigins(current: current?.name, revisions: ownRevisions, updates: ownUpdates)
    }

    private var hosts: [PlannedHost] { PlannedHost.active(of: cluster, in: cluster.pools) }
}
