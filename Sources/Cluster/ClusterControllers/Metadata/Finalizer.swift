/// Finalizers of kinds for which `CorbelAPI` defines none.
public enum Finalizer {
    public static let edgeCluster = "edgecluster.corbel.dev"
    public static let cluster = "cluster.cluster.x-k8s.io"
    /// Keeps an EdgeCluster until its provider has none of its machines.
    public static let instances = "infrastructure.corbel.dev/instances"
    /// Keeps a ClusterProfile or a Pack until no cluster uses it.
    public static let usedByCluster = "corbel.dev/used-by-cluster"
}

/// Cluster API's type of the Secrets that belong to a cluster.
public let clusterSecretType = "cluster.x-k8s.io/secret"
