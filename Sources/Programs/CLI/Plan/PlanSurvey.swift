import Hub
import CorbelAPI
import KubeClient
import Profiles
import ResourceClient

/// The objects on the server, overlaid with those that are being applied.
struct PlanSurvey: Sendable {
    private(set) var objects: [ObjectKey: Unstructured] = [:]
    /// The objects on the server alone.
    private var present: [ObjectKey: Unstructured] = [:]
    private let client: any ResourceClient
    private let resolver = ProfileResolver(parse: TemplateCache().template)

    /// The kinds of which all objects are read. The revisions and updates of a whole project can take gigabytes.
    private static let kinds = [
        EdgeCluster.groupKind, ClusterProfile.groupKind, Pack.groupKind, Secret.groupKind, EdgeHost.groupKind,
    ]

    /// Reads the namespaces, and overlays the applied objects.
    init(_ client: any ResourceClient, namespaces: Set<String>, applied: [AppliedObject]) async throws {
        self.client = client
        for namespace in namespaces.sorted() {
            for kind in Self.kinds {
                for item in try await client.list(kind, ListOptions(namespace: namespace)).items {
                    present[item.key] = item
                }
            }
        }
        objects = present
        for object in applied.map(\.object) { objects[object.key] = object }
    }

    var clusters: [EdgeCluster] { list(EdgeCluster.self, in: nil).filter { !$0.isDeleting } }

    /// Returns the updates of several clusters, for their plans.
    func updates(of clusters: [EdgeCluster]) async throws -> [ObjectKey: [ClusterUpdate]] {
        let only = clusters.count == 1 ? clusters[0].name : nil
        var updates: [ClusterUpdate] = []
        for namespace in Set(clusters.map(\.namespace)).sorted() {
            updates += try await client.updates(ofCluster: only, in: namespace)
        }
        return Dictionary(grouping: updates) { EdgeCluster.key(namespace: $0.namespace, name: $0.clusterName) }
    }

    /// Returns what determines the plan of a cluster. Of its revisions, reads only those that matter.
    ///
    /// - Parameters:
    ///   - updates: The cluster's updates, if they have been read already.
    ///   - names: The names of other revisions to include.
    func basis(
        of cluster: EdgeCluster, updates: [ClusterUpdate]? = nil, withRevisions names: [String] = []
    ) async throws -> PlanBasis {
        let namespace = cluster.namespace
        let secretNames = cluster.variableSecretNames
        let before = present[cluster.key].map { EdgeCluster(json: $0.json) }
        let updates =
            if let updates { updates } else { try await client.updates(ofCluster: cluster.name, in: namespace) }
        // Some hosts may run what an update that did not complete led to.
        let begun = updates.filter { $0.phase != .completed && $0.json["status", "startedAt"] != nil }
        let known = [before?.currentRevision, before?.latestRevision].compactMap(\.self)
        let revisions = Set(known + begun.map(\.toRevision) + names).sorted()
        return PlanBasis(
            before: before, cluster: cluster, profiles: list(ClusterProfile.self, in: namespace),
            packs: list(Pack.self, in: namespace),
            secrets: list(Secret.self, in: namespace).filter { secretNames.contains($0.name) },
            revisions: try await client.find(ClusterRevision.self, namespace: namespace, names: revisions),
            updates: updates, edgeHosts: list(EdgeHost.self, in: namespace), resolver: resolver)
    }

    /// Returns an object as it is before anything is applied.
    func present(_ key: ObjectKey) -> Unstructured? { present[key] }

    private func list<Kind: TypedResource>(_: Kind.Type, in namespace: String?) -> [Kind] {
        objects.filter { $0.key.kind == Kind.groupKind && (namespace == nil || $0.key.namespace == namespace) }
            .sorted { $0.key < $1.key }.map { Kind(json: $0.value.json) }
    }
}
