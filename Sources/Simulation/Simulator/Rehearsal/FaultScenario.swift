/// A fault that a rehearsal injects into an update.
public enum FaultScenario: Sendable, Hashable {
    /// A host does not come back once it is disrupted.
    case hostStaysDown(String)
    /// The new operating system does not start on a host.
    case imageDoesNotStart(String)
    /// The new operating system starts on a host, and the kubelet does not.
    case imageUnhealthy(String)
    /// A host is lost while another is disrupted.
    case hostLost(String, during: String)
    /// Evicted pods of a workload (`namespace/name`) do not become ready again.
    case evictedPodsNotReady(String)
    /// The changed pods of a workload (`namespace/name`) do not start.
    case newPodsNotReady(String)
    /// The registry is down for the first ten minutes.
    case registryDown
    /// The link to the hub is down from the approval on.
    case linkDown

    /// The scenario's machine-readable name, in CamelCase.
    public var reason: String {
        switch self {
        case .hostStaysDown: "HostStaysDown"
        case .imageDoesNotStart: "ImageDoesNotStart"
        case .imageUnhealthy: "ImageUnhealthy"
        case .hostLost: "AnotherHostLost"
        case .evictedPodsNotReady: "EvictedPodsNotReady"
        case .newPodsNotReady: "NewPodsNotReady"
        case .registryDown: "RegistryDown"
        case .linkDown: "LinkDown"
        }
    }

    public var text: String {
        switch self {
        case .hostStaysDown(let host): "\(host) does not come back"
        case .imageDoesNotStart(let host): "the new OS image does not start on \(host)"
        case .imageUnhealthy(let host): "the kubelet does not start on \(host) with the new OS image"
        case .hostLost(let host, let other): "\(host) is lost while \(other) is down"
        case .evictedPodsNotReady(let workload): "evicted pods of \(workload) do not become ready again"
        case .newPodsNotReady(let workload): "the new pods of \(workload) do not start"
        case .registryDown: "the registry is down for ten minutes"
        case .linkDown: "the link to the hub is down throughout"
        }
    }

    /// The host that is affected, if it is a single one.
    public var host: String? {
        switch self {
        case .hostStaysDown(let host), .imageDoesNotStart(let host), .imageUnhealthy(let host), .hostLost(let host, _):
            host
        case .evictedPodsNotReady, .newPodsNotReady, .registryDown, .linkDown: nil
        }
    }
}
