public import CorbelAPI

extension Annotation {
    /// The project of an EdgeCluster, a Cluster or a ClusterUpdate that is in a site's reserved namespace.
    public static let project = "corbel.dev/project"
    /// When a layer's inventory was created in the project's namespace. Layers are removed in the reverse order.
    public static let created = "corbel.dev/created"
}

extension Resource {
    /// When the object was created, in whichever namespace.
    var firstCreation: Timestamp? {
        annotation(Annotation.created).flatMap(Timestamp.init(rfc3339:)) ?? creationTimestamp
    }

    /// The namespace that an EdgeCluster, a Cluster or a ClusterUpdate has at the hub.
    public var hubNamespace: String {
        namespace == ObjectName.reservedNamespace ? annotation(Annotation.project) ?? namespace : namespace
    }
}

extension ClusterScope {
    /// The namespace that the cluster has at the hub.
    var hubNamespace: String { edgeCluster?.hubNamespace ?? cluster?.hubNamespace ?? namespace }
}
