import ClusterControllers
import CorbelAPI
import ResourceClient
import Revisions

/// The live objects, overlaid with the results of a dry run.
struct PlanSnapshot: Sendable {
    private(set) var objects: [ObjectKey: Unstructured] = [:]
    /// The objects without the overlay.
    private(set) var live: [ObjectKey: Unstructured] = [:]
    private let client: any ResourceClient
    private let planning: any PlanningService

    /// The kinds that are listed in full. Revisions and updates are read per cluster: a project's can take gigabytes.
    private static let kinds = [
        EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind, EdgeHost.groupKind,
        PackRegistry.groupKind,
    ]

    /// Reads the namespaces, and overlays the applied objects.
    init(
        _ client: any ResourceClient, planning: any PlanningService, namespaces: Set<String>, applied: [AppliedObject]
    ) async throws {
        self.client = client
        self.planning = planning
        for namespace in namespaces.sorted() {
            for kind in Self.kinds {
                for item in try await client.list(kind, ListOptions(namespace: namespace)).items {
                    live[item.key] = item
                }
            }
        }
        overlay(applied)
    }

    /// Reads only some clusters, and the Secrets and hosts that they name: a project may have thousands of each.
    ///
    /// - Parameter originals: The live ones among the clusters. The others are among the applied objects.
    init(
        _ client: any ResourceClient, planning: any PlanningService, originals: [EdgeCluster], applied: [AppliedObject]
    ) async throws {
        self.client = client
        self.planning = planning
        for object in applied.compactMap(\.before) + originals.map({ Unstructured($0) }) { live[object.key] = object }
        overlay(applied)
        for namespace in Set(objects.keys.map(\.namespace)).subtracting([""]) {
            let clusters = list(EdgeCluster.self, in: namespace)
            let kinds = [ClusterProfile.groupKind, Pack.groupKind, PackRegistry.groupKind]
            var found = try await client.objects(of: kinds, ListOptions(namespace: namespace))
            let credentials = found.filter { $0.hasKind(PackRegistry.groupKind) }.compactMap {
                PackRegistry($0).secretName
            }
            let names = Set(clusters.flatMap { $0.members + $0.listedHostKeys.map(\.name) }).sorted()
            let hosts = try await client.find(EdgeHost.self, namespace: namespace, names: names).map {
                Unstructured($0)
            }
            let users =
                hosts + list(EdgeHost.self, in: namespace).map { Unstructured($0) } + clusters.map { Unstructured($0) }
            // A cluster that was imported has the Secrets of its layers before its status names them.
            let layers = found.flatMap { $0.hasKind(ClusterProfile.groupKind) ? ClusterProfile($0).layers : [] }
            let imported = clusters.filter { $0.currentRevision == nil }.flatMap { cluster in
                layers.map { ObjectName.layerSecret($0.name, of: cluster.name) }
            }
            let secrets = Set(users.flatMap(ComputedField.secret.values) + credentials + imported).sorted()
            found += try await client.find(Secret.self, namespace: namespace, names: secrets).map { Unstructured($0) }
            for object in found + hosts { live[object.key] = object }
        }
        overlay(applied)
    }

    private mutating func overlay(_ applied: [AppliedObject]) {
        objects = live
        for var object in applied.map(\.object) {
            // Each dry run invents another UID, with which the hub could reuse nothing from an earlier plan.
            if live[object.key] == nil { object.json["metadata", "uid"] = "00000000-0000-0000-0000-000000000000" }
            objects[object.key] = object
        }
    }

    /// Reads only some clusters of a profile's namespace, and overlays the profile.
    init(
        _ client: any ResourceClient, planning: any PlanningService, clusters: [String], with profile: ClusterProfile
    ) async throws {
        let originals = try await client.find(EdgeCluster.self, namespace: profile.namespace, names: clusters)
        let applied = AppliedObject(
            action: .configured, object: Unstructured(profile), resource: ClusterProfile.definition.groupResource)
        try await self.init(client, planning: planning, originals: originals, applied: [applied])
        objects[profile.key] = Unstructured(profile)
    }

    /// Returns the input for a ``SampleCluster`` with `profile`. An add-on profile gets the newest base profile.
    ///
    /// - Returns: `nil` if there is no base profile, or if the hub would have to download a pack.
    func sampleInput(for profile: ClusterProfile) -> PlanInput? {
        let packs = list(Pack.self, in: profile.namespace)
        func isComplete(_ profile: ClusterProfile) -> Bool {
            profile.layers.compactMap(\.pack).allSatisfy { reference in
                packs.contains { $0.packName == reference.name && $0.version == reference.version }
            }
        }
        let bases = list(ClusterProfile.self, in: profile.namespace).filter { $0.type != .addOn && isComplete($0) }
        let newest = bases.max { ($0.creationTimestamp?.rfc3339 ?? "") < ($1.creationTimestamp?.rfc3339 ?? "") }
        guard isComplete(profile), let base = profile.type == .addOn ? newest : profile else { return nil }
        let sample = SampleCluster([base] + (profile.type == .addOn ? [profile] : []), in: profile.namespace)
        return PlanInput(
            before: nil, cluster: sample.cluster, profiles: sample.profiles, packs: packs, registries: [],
            projectSecrets: [:], revisions: [], updates: [], edgeHosts: [], planning: planning)
    }

    var clusters: [EdgeCluster] { list(EdgeCluster.self, in: nil).filter { !$0.isDeleting } }

    /// Returns the updates of `clusters`, by cluster.
    func updates(of clusters: [EdgeCluster]) async throws -> [ObjectKey: [ClusterUpdate]] {
        var updates: [ClusterUpdate] = []
        for (namespace, own) in Dictionary(grouping: clusters, by: \.namespace) {
            let names: [String?] = own.count > AffectedClusters.limit ? [nil] : own.map(\.name)
            for name in names { updates += try await client.updates(ofCluster: name, in: namespace) }
        }
        return Dictionary(grouping: updates) { EdgeCluster.key(namespace: $0.namespace, name: $0.clusterName) }
    }

    /// Returns the input of a cluster's plan, with only the revisions that its hosts may run.
    ///
    /// - Parameters:
    ///   - updates: The cluster's updates, if they have been read already.
    ///   - names: The names of other revisions to include.
    func input(
        for cluster: EdgeCluster, updates: [ClusterUpdate]? = nil, withRevisions names: [String] = []
    ) async throws -> PlanInput {
        let namespace = cluster.namespace
        let before = live[cluster.key].map { EdgeCluster($0) }
        let updates =
            if let updates { updates } else { try await client.updates(ofCluster: cluster.name, in: namespace) }
        // Some hosts may run the target revision of an update that did not complete.
        let started = updates.filter { $0.phase != .completed && $0.startedAt != nil }
        let known = [before?.currentRevision, before?.latestRevision].compactMap(\.self)
        let reverted = updates.flatMap(\.revisions).filter { cluster.revert?.mayName($0) == true }
        let revisions = Set(known + started.map(\.toRevision) + reverted + names).sorted()
        return PlanInput(
            before: before, cluster: cluster, profiles: list(ClusterProfile.self, in: namespace),
            packs: list(Pack.self, in: namespace), registries: list(PackRegistry.self, in: namespace),
            projectSecrets: Dictionary(list(Secret.self, in: namespace).map { ($0.name, $0) }) { $1 },
            revisions: try await client.find(ClusterRevision.self, namespace: namespace, names: revisions),
            updates: updates, edgeHosts: list(EdgeHost.self, in: namespace), planning: planning)
    }

    private func list<Kind: TypedResource>(_: Kind.Type, in namespace: String?) -> [Kind] {
        objects.filter { $0.key.kind == Kind.groupKind && (namespace == nil || $0.key.namespace == namespace) }
            .sorted { $0.key < $1.key }.map { Kind($0.value) }
    }
}
