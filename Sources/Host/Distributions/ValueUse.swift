/// When a distribution reads a value of the Kubernetes layer, which determines the impact of changing the value.
public enum ValueUse: Sendable, Hashable {
    /// Only when a host initializes or joins the cluster.
    case join
    /// Whenever the value changes. The components that use it restart.
    case reconfiguration
    /// Like `reconfiguration`, and hosts issue certificates again.
    case certificateNames
    /// Whenever a certificate is issued.
    case certificateRenewal
}
