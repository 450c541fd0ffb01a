public import CorbelAPI
import Profiles
public import Reports
public import ResourceClient
import Revisions

/// Runs the checks of `corbel cluster check` on clusters, hosts and profiles.
public struct FleetChecker: Sendable {
    private let client: any ResourceClient
    private let now: Timestamp

    public init(client: any ResourceClient, now: Timestamp) {
        self.client = client
        self.now = now
    }

    /// Checks existing clusters.
    ///
    /// - Parameters:
    ///   - name: The only cluster to check; `nil` for all.
    ///   - namespace: `nil` for all namespaces.
    /// - Throws: `UserFacingError` if the named cluster does not exist.
    public func clusters(named name: String?, in namespace: String?) async throws -> [CheckGroup] {
        let found = try await objects(ofCluster: name, in: namespace)
        let clusters = found.clusters
        let hosts = Dictionary(grouping: found.hosts, by: \.namespace)
        let snapshots = Dictionary(grouping: found.snapshots) {
            EdgeCluster.key(namespace: $0.namespace, name: $0.clusterName)
        }
        var groups: [CheckGroup] = []
        for cluster in clusters where name == nil || cluster.name == name {
            var group = ClusterChecks(cluster: cluster, hosts: hosts[cluster.namespace] ?? [], now: now).group
            group.checks += (snapshots[cluster.key] ?? []).compactMap(Self.problem(of:))
            // The revisions of a whole fleet would take too long to read.
            if name != nil { group.checks += try await unpinnedImages(of: cluster) }
            groups.append(group)
        }
        guard let name else {
            return [CheckGroup(name: "clusters", checks: [FleetChecks.clusters(groups.count, in: namespace)])] + groups
        }
        guard !groups.isEmpty else { throw UserFacingError.noCluster(name, in: namespace ?? "") }
        return groups
    }

    private func objects(
        ofCluster name: String?, in namespace: String?
    ) async throws -> (clusters: [EdgeCluster], hosts: [EdgeHost], snapshots: [EtcdSnapshot]) {
        guard let name, let namespace else {
            return (
                try await client.list(EdgeCluster.self, namespace: namespace),
                try await client.list(EdgeHost.self, namespace: namespace),
                try await client.list(EtcdSnapshot.self, namespace: namespace)
            )
        }
        guard let cluster = try await client.find(EdgeCluster.self, namespace: namespace, name: name) else {
            return ([], [], [])
        }
        return (
            [cluster], try await client.hosts(of: cluster),
            try await client.list(EtcdSnapshot.self, namespace: namespace, ofCluster: name)
        )
    }

    private func unpinnedImages(of cluster: EdgeCluster) async throws -> [CheckResult] {
        guard let name = cluster.currentRevision,
            let revision = try await client.find(ClusterRevision.self, namespace: cluster.namespace, name: name),
            revision.imageDigests == nil,
            let image = revision.layers.map(\.images).joined().first(where: { !$0.contains("@") })
        else { return [] }
        return [
            .warning(
                "container images are pinned by digest", "whoever may push \(image) changes it without an approval",
                hint: "set pack.content.pinImages to true in the Kubernetes layer's values, which restarts the pods")
        ]
    }

    private static func problem(of snapshot: EtcdSnapshot) -> CheckResult? {
        guard snapshot.phase == .lost || snapshot.isRestorable && snapshot.caveat != nil else { return nil }
        return .warning(
            "snapshot \(snapshot.name) can be restored", "it is \(snapshot.whereabouts)",
            hint: "take a new one: `corbel snapshot create \(snapshot.clusterName) -n \(snapshot.namespace)`")
    }

    /// Checks the hosts, profiles and packs that a new cluster needs.
    ///
    /// - Parameter name: A cluster whose spec is checked too.
    /// - Throws: `UserFacingError` if the named cluster does not exist.
    func prerequisites(
        ofCluster name: String?, in namespace: String, planning: any PlanningService, images: ImageCatalog
    ) async throws -> [CheckGroup] {
        let profiles = try await client.list(ClusterProfile.self, namespace: namespace)
        let packs = try await client.list(Pack.self, namespace: namespace)
        let hosts = try await client.list(EdgeHost.self, namespace: namespace)
        var groups = [
            CheckGroup(name: "hosts", checks: FleetChecks.hosts(hosts)),
            CheckGroup(name: "profiles", checks: Self.profiles(profiles, packs: packs)),
        ]
        if let name { groups.append(try await spec(ofCluster: name, in: namespace, hosts: hosts, planning, images)) }
        return groups
    }

    private func spec(
        ofCluster name: String, in namespace: String, hosts: [EdgeHost], _ planning: any PlanningService,
        _ images: ImageCatalog
    ) async throws -> CheckGroup {
        let originals = try await client.find(EdgeCluster.self, namespace: namespace, names: [name])
        let snapshot = try await PlanSnapshot(client, planning: planning, originals: originals, applied: [])
        guard let cluster = snapshot.clusters.first(where: { $0.name == name }) else {
            throw UserFacingError.noCluster(name, in: namespace)
        }
        let input = try await snapshot.input(for: cluster)
        var checks = SpecChecks(input: input, hosts: hosts)
        do {
            var plan = try await input.plan(readsLayers: false)
            checks.resolution = .success(plan.plan.warnings.filter { $0.reason != .notTested })
            var images = images
            plan.images = try await images.status(of: plan.revision)
            checks.missingImages = input.preflight(of: plan, now: now).findings.filter {
                $0.reason == .imageMissing || $0.reason == .kubernetesImageMissing
            }
        } catch let error as UserFacingError {
            checks.resolution = .failure(error)
        }
        return checks.group
    }

    private static func profiles(_ profiles: [ClusterProfile], packs: [Pack]) -> [CheckResult] {
        guard !profiles.isEmpty else {
            return [
                .failure(
                    "profiles exist", "there are none",
                    hint: "`corbel init` creates the profile `starter`")
            ]
        }
        return profiles.map { profile in
            let name = "profile \(profile.profileName) \(profile.version) is valid"
            let problems = ProfileResolver.validate(profile).map(\.description)
            // The hub imports a pack from its registry when a cluster first needs it.
            let missing = profile.layers.compactMap(\.pack).filter { reference in
                reference.registry == nil
                    && !packs.contains { $0.packName == reference.name && $0.version == reference.version }
            }.map { "pack \($0.name) \($0.version) does not exist" }
            let all = problems + missing
            guard !all.isEmpty else { return .ok(name) }
            return .failure(
                name, all.joined(separator: "; "), hint: "correct the profile, or apply the packs that it names")
        }
    }
}
