import CorbelAPI

/// A way in which an object names others of its namespace. A ``Snapshot`` finds objects by it without reading the rest.
public enum Relation: Sendable, Hashable, CaseIterable {
    /// The cluster in `spec.clusterName`, or the one that has claimed an EdgeHost.
    case cluster
    /// The cluster in Cluster API's label.
    case clusterLabel
    /// The hosts of an EdgeCluster: those of its pools, its members, and those that are being reset.
    case host
    /// The Secrets with an EdgeCluster's variables, its user data and the credentials of its proxy.
    case inputSecret
    /// The Secrets of an EdgeCluster that its site gets.
    case copiedSecret
    /// From a SpecRevision to the UID of its profile or cluster.
    case owner

    /// Returns the names in an object, possibly with repetitions.
    func names(in object: Unstructured, of kind: GroupKind) -> [String] {
        let edge = EdgeCluster(object)
        switch self {
        case .cluster, .clusterLabel: return clusterName(in: object, of: kind).map { [$0] } ?? []
        case .owner: return kind == SpecRevision.groupKind ? object.ownerReferences.map(\.uid) : []
        case _ where kind != EdgeCluster.groupKind: return []
        case .host:
            let listed: [String] = edge.hostPools.flatMap { $0.hosts + $0.spares }
            return Array([listed, edge.members, edge.pendingReset, edge.resetCompleted].joined())
        case .inputSecret:
            let settings: [String?] = [
                edge.userDataSecretName, EdgeCluster.userDataDocumentName(edge.name), edge.siteProperties.secretName,
            ]
            return edge.variableSecretNames + settings.compactMap { $0 }
        case .copiedSecret: return edge.copiedSecretNames.sorted()
        }
    }

    /// Whether `name` is among ``names(in:of:)``. The most frequent cases allocate nothing.
    func finds(_ name: String, in object: Unstructured, of kind: GroupKind) -> Bool {
        switch self {
        case .cluster, .clusterLabel: clusterName(in: object, of: kind) == name
        case .host, .inputSecret, .copiedSecret, .owner: names(in: object, of: kind).contains(name)
        }
    }

    private func clusterName(in object: Unstructured, of kind: GroupKind) -> String? {
        if self == .clusterLabel { return object.label(WellKnown.clusterName) }
        if kind == EdgeHost.groupKind { return EdgeHost(object).consumerCluster }
        return object.json["spec", "clusterName"]?.stringValue
    }
}

/// The names of the objects of one kind, by what these objects name.
struct RelationIndex: Sendable {
    private struct Entry: Sendable, Hashable {
        var relation: Relation
        var namespace: String
        var name: String
    }

    private let kind: GroupKind
    private var sources: [Entry: [String]] = [:]

    init(_ objects: [Unstructured], of kind: GroupKind) {
        self.kind = kind
        for object in objects { replace(nil, with: object, named: object.name) }
    }

    /// Returns the names of the objects that name another one, sorted.
    func names(in namespace: String, with relation: Relation, _ name: String) -> [String] {
        sources[Entry(relation: relation, namespace: namespace, name: name)]?.sorted() ?? []
    }

    mutating func replace(_ old: Unstructured?, with new: Unstructured?, named name: String) {
        let (before, after) = (entries(of: old), entries(of: new))
        if before == after { return }
        for entry in Set(before).subtracting(after) {
            sources[entry]?.removeAll { $0 == name }
            if sources[entry]?.isEmpty == true { sources[entry] = nil }
        }
        for entry in Set(after).subtracting(before) { sources[entry, default: []].append(name) }
    }

    private func entries(of object: Unstructured?) -> [Entry] {
        guard let object else { return [] }
        return Relation.allCases.flatMap { relation -> [Entry] in
            relation.names(in: object, of: kind).map {
                Entry(relation: relation, namespace: object.namespace, name: $0)
            }
        }
    }
}
