/// Finalizers of kinds for which `CorbelAPI` defines none.
public enum Finalizer {
    public static let edgeCluster = "edgecluster.corbel.dev"
    public static let cluster = "cluster.cluster.x-k8s.io"
}

/// Cluster API's type of the Secrets that belong to a cluster.
public let clusterSecretType = "cluster.x-k8s.io/secret"
