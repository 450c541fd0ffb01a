/// The payload of a ``HostTask``. Each description starts with the task types that read the field.
public struct TaskParameters: NestedObject {
    public final class Fields: Sendable {
        public let mode = Field<HostConfig.Mode?>(
            "mode", "Bootstrap: whether the host initializes the cluster or joins it.")
        public let secret = Field<String?>("secret", "Bootstrap: the Secret that contains the bootstrap data.")
        public let isClusterInitialized = Field<Bool>(
            "clusterInitialized",
            "Bootstrap: whether the cluster already exists, so that the host must not initialize it again.", .omitEmpty)
        public let restore = Field<String?>(
            "restore",
            "Bootstrap: the ID of the prepared restore that the host initializes the cluster from. Reset: the ID of "
                + "the restore for which the host keeps its etcd database.")
        public let retriesFailedImage = Field<Bool>(
            "retryFailedImage",
            "Bootstrap and updates: whether to install the image even if it has failed on this host before.",
            .omitEmpty)
        public let isStandalone = Field<Bool>(
            "standalone",
            "Repave and ReloadConfiguration: whether the host is not a member of a cluster, and the task is from its "
                + "EdgeHost.", .omitEmpty)
        public let site = Field<String?>("site", "A standalone ReloadConfiguration: the ID of the site properties.")
        public let isRepair = Field<Bool>(
            "repair", "Updates: whether the hub has assigned the task, because Kubernetes is down at the site.",
            .omitEmpty)
        public let isFallback = Field<Bool>(
            "fallback", "Repave: whether the host tries its previous image, and keeps it only if it reaches the hub.",
            .omitEmpty)
        public let ignoresSystemPods = Field<Bool>(
            "ignoreSystemPods", "Updates: whether the host counts as healthy while its system pods are not ready.",
            .omitEmpty)
        public let services = Field<[String]>(
            "services", "RestartServices: the services to restart. If unset, the node's service.", .omitEmpty)
        public let member = Field<String?>("member", "RemoveDatastoreMember: the ID of the member.")
        public let host = Field<String?>(
            "host", "RemoveDatastoreMember: the host that the member must still belong to.")
        public let newLeader = Field<String?>(
            "newLeader", "MoveDatastoreLeader: the member that takes over. If unset, the agent chooses.")
        public let snapshot = Field<String?>("snapshot", "SnapshotDatastore: the name of the EtcdSnapshot.")
        public let withinSeconds = Field<Int?>(
            "withinSeconds", "RenewCertificates: renew only if a certificate expires within this time.")
        public let forgetsSite = Field<Bool>(
            "forgetSite", "Reset: whether the host also forgets the address of its site.", .omitEmpty)
        public let cluster = Field<String?>(
            "cluster", "Reset: the cluster to leave. A host that belongs to another cluster refuses the task.")
    }

    public static let fields = Fields()
    public var json: JSONValue
    public init(json: JSONValue) { self.json = json }
}
