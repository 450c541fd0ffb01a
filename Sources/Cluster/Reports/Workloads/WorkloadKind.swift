public import CorbelAPI

/// A kind of a site's objects that the console reads. None of these contains a Secret's data.
public struct WorkloadKind: Sendable, Hashable {
    public static let pod = WorkloadKind("", "Pod", "pods")
    public static let service = WorkloadKind("", "Service", "services")
    public static let event = WorkloadKind("", "Event", "events")
    public static let namespace = WorkloadKind("", "Namespace", "namespaces")
    public static let configMap = WorkloadKind("", "ConfigMap", "configmaps")
    public static let claim = WorkloadKind("", "PersistentVolumeClaim", "persistentvolumeclaims")
    public static let volumeBackup = WorkloadKind(VolumeBackup.definition)
    public static let volumeRestore = WorkloadKind(VolumeRestore.definition)
    public static let virtualMachine = WorkloadKind("kubevirt.io", "VirtualMachine", "virtualmachines")
    public static let machineInstance = WorkloadKind("kubevirt.io", "VirtualMachineInstance", "virtualmachineinstances")
    public static let kubeVirt = WorkloadKind("kubevirt.io", "KubeVirt", "kubevirts")
    public static let dataVolume = WorkloadKind("cdi.kubevirt.io", "DataVolume", "datavolumes", version: "v1beta1")
    public static let storageProfile = WorkloadKind(
        "cdi.kubevirt.io", "StorageProfile", "storageprofiles", version: "v1beta1")
    public static let storageClass = WorkloadKind("storage.k8s.io", "StorageClass", "storageclasses")
    public static let networkAttachment = WorkloadKind(
        "k8s.cni.cncf.io", "NetworkAttachmentDefinition", "network-attachment-definitions")
    public static let job = WorkloadKind("batch", "Job", "jobs")

    /// The kinds whose pods are replaced when their template changes.
    public static let restartable = [
        WorkloadKind("apps", "Deployment", "deployments"), WorkloadKind("apps", "StatefulSet", "statefulsets"),
        WorkloadKind("apps", "DaemonSet", "daemonsets"),
    ]

    /// The kinds of a ``WorkloadTree``, in the order in which it shows them.
    public static let inTrees =
        restartable + [
            WorkloadKind("apps", "ReplicaSet", "replicasets"), WorkloadKind("batch", "CronJob", "cronjobs"), job,
            pod, claim,
        ]

    public let groupKind: GroupKind
    public let plural: String
    private let version: String

    private init(_ group: String, _ kind: String, _ plural: String, version: String = "v1") {
        groupKind = GroupKind(group, kind)
        self.plural = plural
        self.version = version
    }

    private init(_ definition: ResourceDefinition) {
        self.init(definition.group, definition.kind, definition.plural, version: definition.groupVersion.version)
    }

    /// Returns `nil` unless the kind is one of ``inTrees``.
    public init?(_ kind: GroupKind) {
        guard let known = Self.inTrees.first(where: { $0.groupKind == kind }) else { return nil }
        self = known
    }

    public var apiVersion: String { groupKind.group.isEmpty ? version : "\(groupKind.group)/\(version)" }

    /// Returns the path of a collection or an object. An empty namespace stands for all.
    public func path(in namespace: String, name: String? = nil) -> String {
        let scope = namespace.isEmpty ? "" : "/namespaces/\(PercentEncoding.encode(namespace))"
        let object = name.map { "/\(PercentEncoding.encode($0))" } ?? ""
        return "/\(groupKind.group.isEmpty ? "api" : "apis")/\(apiVersion)\(scope)/\(plural)\(object)"
    }
}
