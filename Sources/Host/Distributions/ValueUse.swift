/// When a distribution reads a value of the Kubernetes layer, which determines the impact of changing the value.
public enum ValueUse: Sendable, Hashable {
    /// Only when the cluster is created.
    case clusterCreation
    /// Only when a host initializes or joins the cluster.
    case join
    /// Whenever the value changes. The components that use it restart.
    case reconfiguration
}
