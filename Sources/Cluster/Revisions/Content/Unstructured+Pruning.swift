public import CorbelAPI

// Which objects stay when their layer no longer has them. Sites prune by these rules, and plans predict by them.
extension Unstructured {
    /// Whether this is a Namespace or a CustomResourceDefinition, whose deletion deletes other objects too.
    public var holdsOthers: Bool { hasKind(Namespace.groupKind) || hasKind(CustomResourceDefinition.groupKind) }

    /// Whether deleting the object deletes a volume. Only a user may do that.
    public var holdsVolumes: Bool {
        switch kind {
        case "PersistentVolumeClaim", "PersistentVolume", "DataVolume": true
        case "StatefulSet":
            !claimTemplates.isEmpty && spec["persistentVolumeClaimRetentionPolicy", "whenDeleted"] == "Delete"
        case "VirtualMachine": spec["dataVolumeTemplates"]?.arrayValue?.isEmpty == false
        default: false
        }
    }

    /// Whether stored data may depend on the object as it is now, so that it must not get earlier values back.
    public var mayHaveMigratedData: Bool {
        let volumes = spec["template", "spec", "volumes"]?.arrayValue ?? []
        return holdsVolumes || !claimTemplates.isEmpty || volumes.contains { $0["persistentVolumeClaim"] != nil }
            || hasKind(CustomResourceDefinition.groupKind)
    }

    /// Whether the manifest itself suggests that its object is not the layer's: Kubernetes brings the object along, or
    /// the manifest is too incomplete to create it. Only the site knows for sure.
    var looksLikeAmendment: Bool {
        if groupKind.group == APIGroup.apps, spec["template"] == nil, spec["selector"] == nil { return true }
        if kind == "ServiceAccount", name == "default" { return true }
        let builtIn = ["coredns", "kube-dns", "kube-proxy", "kubeadm-config", "kubelet-config"]
        return hasKind(Node.groupKind) || name == "system:coredns"
            || namespace == "kube-system" && builtIn.contains(name)
    }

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
    /// - Parameter kept: The objects of all layers that are dropped but stay, and the claims that exist.
    public func isLeftBehind(isLayerRemoved: Bool, beside kept: [Unstructured]) -> Bool {
        isKept || holdsVolumes || holdsOthers && (!isLayerRemoved || kept.contains(where: holds))
    }

    private func holds(_ object: Unstructured) -> Bool {
        if hasKind(Namespace.groupKind) { return object.namespace == name }
        return spec["group"]?.stringValue == object.groupKind.group && spec["names", "kind"]?.stringValue == object.kind
    }
}
