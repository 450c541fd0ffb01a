public import CorbelAPI

// Which objects stay when their layer no longer has them. Sites prune by these rules, and plans predict by them.
extension Unstructured {
    /// Whether this is a Namespace or a CustomResourceDefinition, whose deletion deletes other objects too.
    public var holdsOthers: Bool { hasKind(Namespace.groupKind) || hasKind(CustomResourceDefinition.groupKind) }

    /// Returns whether no layer may delete the object: a standard Namespace, or the Namespace or a
    /// CustomResourceDefinition of Corbel's own objects, whose deletion would reset every host.
    ///
    /// - Parameter project: The namespace of the cluster.
    public func isEssential(in project: String) -> Bool {
        if hasKind(Namespace.groupKind) { return name == project || Namespace.standardNames.contains(name) }
        return hasKind(CustomResourceDefinition.groupKind)
            && ResourceRegistry.site.definitions.contains { $0.groupResource.description == name }
    }

    /// Returns whether the object stays although no layer needs it. One that holds others is deleted only with its
    /// whole layer, and only if it holds nothing that is kept.
    ///
    /// - Parameter kept: The objects of all layers that are dropped and marked to be kept.
    public func isLeftBehind(isLayerRemoved: Bool, beside kept: [Unstructured]) -> Bool {
        isKept || holdsOthers && (!isLayerRemoved || kept.contains(where: holds))
    }

    private func holds(_ object: Unstructured) -> Bool {
        if hasKind(Namespace.groupKind) { return object.namespace == name }
        return spec["group"]?.stringValue == object.groupKind.group && spec["names", "kind"]?.stringValue == object.kind
    }
}
