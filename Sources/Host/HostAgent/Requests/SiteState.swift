import CorbelAPI
import Distributions
import Effects
import HostStorage

/// The state of the site's Kubernetes for a support bundle, as a control-plane host sees it.
///
/// Workloads appear only as tables, and Corbel's kinds only with their status: specs may contain passwords.
struct SiteState: Sendable {
    /// The arguments of `kubectl get`, and how many bytes of the end of each output are kept. The hub accepts 1,000,000
    /// in all.
    static let queries: [(arguments: String, limit: Int)] = [
        ("--raw '/readyz?verbose'", 10_000), ("nodes -o wide", 30_000), ("pods -A -o wide", 150_000),
        ("deployments,daemonsets,statefulsets,jobs,poddisruptionbudgets,persistentvolumeclaims -A", 80_000),
        ("leases,certificatesigningrequests -n kube-system", 10_000),
        ("events -A --sort-by=.metadata.creationTimestamp", 150_000), ("cluster-api,corbel -A", 50_000),
        ("edgeclusters,clusterupdates -A -o 'jsonpath-as-json={.items[*].status}'", 200_000),
        ("machines.cluster.x-k8s.io,hostmachines -A -o yaml", 300_000),
    ]

    let effects: HostEffects

    func text() async -> String {
        let layout = try? await effects.files.nodeLayout()
        guard let kubeconfig = layout?.adminKubeconfig else { return "the host cannot read its settings\n" }
        let kubectl = "kubectl --kubeconfig=\(kubeconfig) --cache-dir=/run/corbel/kubectl --request-timeout=10s get"
        var text = "the site at \(effects.time.now)\n"
        for (arguments, limit) in Self.queries {
            let output = await effects.commands.maskedOutput(of: "\(kubectl) \(arguments)", limit: limit)
            text += "\n$ kubectl get \(arguments)\n\(output)"
        }
        return text
    }
}
