import CorbelAPI
import Distributions

/// Checks that Cilium can take the place of kube-proxy
/// (https://docs.cilium.io/en/stable/network/kubernetes/kubeproxy-free/).
///
/// With its defaults, Cilium reaches the API server through a Service, and leaves Services to kube-proxy. In a cluster
/// without kube-proxy, no node would ever become Ready.
enum KubeProxyReplacement {
    /// Whether the objects include a kube-proxy, which then takes the place of the distribution's.
    static func hasOwnKubeProxy(_ objects: [Unstructured]) -> Bool {
        objects.contains { $0.groupKind == DaemonSet.groupKind && $0.name.contains("kube-proxy") }
    }

    /// Returns what the Cilium among a layer's objects lacks in a cluster without kube-proxy; nothing for other layers.
    static func problems(in objects: [Unstructured]) -> [String] {
        guard
            let settings = objects.first(where: { $0.groupKind == ConfigMap.groupKind && $0.name == "cilium-config" }),
            let agent = objects.first(where: { $0.groupKind == DaemonSet.groupKind && $0.name == "cilium" })
        else { return [] }
        var problems: [String] = []
        // Before Cilium 1.14, the value for off was `disabled`.
        if ["false", "disabled"].contains(settings.json["data", "kube-proxy-replacement"]?.stringValue ?? "false") {
            problems.append("Cilium has to route Services: set `kubeProxyReplacement: true` in its chart's values")
        }
        if settings.json["data", "k8s-api-server-urls"] == nil, !hasAPIAddress(agent) {
            problems.append(
                "Cilium needs a direct address of the API server: set `k8sServiceHost: 127.0.0.1` and "
                    + "`k8sServicePort: \(NodeSpecification.defaultBalancerPort)` in its chart's values, for the API "
                    + "load balancer of each host")
        }
        return problems.map { "the Kubernetes layer turns kube-proxy off, so \($0)" }
    }

    private static func hasAPIAddress(_ agent: Unstructured) -> Bool {
        let containers = agent.json[path: ["spec", "template", "spec", "containers"]]?.arrayValue ?? []
        let variables: [JSONValue] = containers.flatMap { $0["env"]?.arrayValue ?? [] }
        guard let host = variables.last(where: { $0["name"] == "KUBERNETES_SERVICE_HOST" }),
            let port = variables.last(where: { $0["name"] == "KUBERNETES_SERVICE_PORT" })
        else { return false }
        // The values may also come from a ConfigMap.
        guard let name = host["value"]?.stringValue, let number = port["value"]?.stringValue else { return true }
        // The chart replaces `auto` only if Helm can read from the cluster, which the hub's cannot.
        if ["", "auto"].contains(name) || name.hasPrefix("kubernetes.default") || number.isEmpty { return false }
        // Values that were written for Talos name its load balancer. Here, the port is that of the registry mirror.
        return !(["localhost", "127.0.0.1"].contains(name) && number == "7445")
    }
}
