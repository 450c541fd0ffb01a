public import CorbelAPI

/// A kind of a site's objects that the console reads. None of these contains a Secret's data.
public struct WorkloadKind: Sendable, Hashable {
    public static let pod = WorkloadKind("", "Pod", "pods")
    public static let service = WorkloadKind("", "Service", "services")
    public static let event = WorkloadKind("", "Event", "events")
    public static let namespace = WorkloadKind("", "Namespace", "namespaces")
    public static let configMap = WorkloadKind("", "ConfigMap", "configmaps")
    public static let virtualMachine = WorkloadKind("kubevirt.io", "VirtualMachine", "virtualmachines")
    public static let machineInstance = WorkloadKind("kubevirt.io", "VirtualMachineInstance", "virtualmachineinstances")
    public static let migration = WorkloadKind(
        "kubevirt.io", "VirtualMachineInstanceMigration", "virtualmachineinstancemigrations")

    /// The kinds whose pods are replaced when their template changes.
    public static let restartable = [
        WorkloadKind("apps", "Deployment", "deployments"), WorkloadKind("apps", "StatefulSet", "statefulsets"),
        WorkloadKind("apps", "DaemonSet", "daemonsets"),
    ]

    /// The kinds of a ``WorkloadTree``, in the order in which it shows them.
    public static let inTrees =
        restartable + [
            WorkloadKind("apps", "ReplicaSet", "replicasets"), WorkloadKind("batch", "CronJob", "cronjobs"),
            WorkloadKind("batch", "Job", "jobs"), pod,
            WorkloadKind("", "PersistentVolumeClaim", "persistentvolumeclaims"),
        ]

    public let groupKind: GroupKind
    public let plural: String

    private init(_ group: String, _ kind: String, _ plural: String) {
        groupKind = GroupKind(group, kind)
        self.plural = plural
    }

    /// Returns `nil` unless the kind is one of ``inTrees``.
    public init?(_ kind: GroupKind) {
        guard let known = Self.inTrees.first(where: { $0.groupKind == kind }) else { return nil }
        self = known
    }

    public var apiVersion: String { groupKind.group.isEmpty ? "v1" : "\(groupKind.group)/v1" }

    /// Returns the path of a collection or an object. An empty namespace stands for all.
    public func path(in namespace: String, name: String? = nil) -> String {
        let scope = namespace.isEmpty ? "" : "/namespaces/\(PercentEncoding.encode(namespace))"
        let object = name.map { "/\(PercentEncoding.encode($0))" } ?? ""
        return "/\(groupKind.group.isEmpty ? "api" : "apis")/\(apiVersion)\(scope)/\(plural)\(object)"
    }
}
