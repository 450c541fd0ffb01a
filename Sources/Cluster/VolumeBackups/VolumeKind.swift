public import CorbelAPI

/// The kinds of Kubernetes and KubeVirt that backups of volumes use.
public enum VolumeKind {
    public static let claim = GroupKind(APIGroup.core, "PersistentVolumeClaim")
    public static let volume = GroupKind(APIGroup.core, "PersistentVolume")
    public static let attachment = GroupKind("storage.k8s.io", "VolumeAttachment")
    public static let snapshot = GroupKind("snapshot.storage.k8s.io", "VolumeSnapshot")
    public static let snapshotClass = GroupKind(snapshot.group, "VolumeSnapshotClass")
    public static let snapshotContent = GroupKind(snapshot.group, "VolumeSnapshotContent")
    public static let virtualMachine = GroupKind("kubevirt.io", "VirtualMachine")
}

extension Unstructured {
    /// Creates an object of the version `v1` of a kind.
    init(_ kind: GroupKind, namespace: String, name: String, spec: JSONValue) {
        let version = kind.group.isEmpty ? "v1" : "\(kind.group)/v1"
        self.init(json: ["apiVersion": .string(version), "kind": .string(kind.kind), "spec": spec])
        self.namespace = namespace
        self.name = name
    }
}
