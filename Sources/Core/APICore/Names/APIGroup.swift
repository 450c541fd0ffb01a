/// The API groups of the kinds that Corbel serves.
public enum APIGroup {
    public static let core = ""
    public static let corbel = "corbel.dev"
    public static let cluster = "cluster.x-k8s.io"
    public static let controlPlane = "controlplane.cluster.x-k8s.io"
    public static let bootstrap = "bootstrap.cluster.x-k8s.io"
    public static let infrastructure = "infrastructure.cluster.x-k8s.io"
    /// Upstream's providers have kinds of the same names in ``infrastructure``.
    public static let providers = "infrastructure.corbel.dev"
    public static let coordination = "coordination.k8s.io"
    public static let certificates = "certificates.k8s.io"
    public static let apps = "apps"
    public static let extensions = "apiextensions.k8s.io"
    public static let events = "events.k8s.io"
    public static let policy = "policy"
    public static let accessControl = "rbac.authorization.k8s.io"
    public static let authorization = "authorization.k8s.io"
    public static let authentication = "authentication.k8s.io"

    /// The API versions of most objects that reconcilers handle, most frequent first.
    static let frequentVersions: [(apiVersion: String, group: String)] = [
        (corbel, "v1alpha1"), (cluster, "v1beta2"), (infrastructure, "v1beta1"), (coordination, "v1"), (core, "v1"),
        (controlPlane, "v1beta1"), (bootstrap, "v1beta1"), (apps, "v1"),
    ].map { (GroupVersion($0, $1).description, $0) }
}

/// Labels and annotations that more than one module reads.
public enum WellKnown {
    /// The cluster that an object belongs to (Cluster API).
    public static let clusterName = "cluster.x-k8s.io/cluster-name"
    /// Marks Machines and HostMachines of the control plane (Cluster API); its value is empty.
    public static let controlPlane = "cluster.x-k8s.io/control-plane"
    /// The namespace of that cluster, on objects without a namespace of their own.
    public static let clusterNamespace = "corbel.dev/namespace"
    public static let poolName = "corbel.dev/pool"
    /// Pauses one object (Cluster API).
    public static let paused = "cluster.x-k8s.io/paused"
    /// Marks a machine to delete first when its pool is scaled down (Cluster API).
    public static let deleteMachine = "cluster.x-k8s.io/delete-machine"
    /// The Kubernetes label of a control-plane node.
    public static let controlPlaneNode = "node-role.kubernetes.io/control-plane"
    /// The key of the taint with which every node registers, until it is known to belong to a Machine (Cluster API).
    public static let uninitializedNode = "node.cluster.x-k8s.io/uninitialized"
}
