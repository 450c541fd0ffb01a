import CorbelAPI
import Distributions
import Effects
import HostStorage

/// The state of the site's Kubernetes for a support bundle, as a control-plane host sees it.
///
/// Workloads appear only as tables, and Corbel's kinds only with their status: specs may contain passwords.
struct SiteState: Sendable {
    /// The arguments of `kubectl get`, and how many bytes of the end of each output are kept. The hub accepts 1,000,000
    /// in all, with the logs of failing pods.
    static let queries: [(arguments: String, limit: Int)] = [
        ("--raw '/readyz?verbose'", 10_000), ("nodes -o wide", 30_000), ("pods -A -o wide", 150_000),
        ("deployments,daemonsets,statefulsets,jobs,poddisruptionbudgets,persistentvolumeclaims -A", 80_000),
        ("leases,certificatesigningrequests -n kube-system", 10_000),
        ("events -A --sort-by=.metadata.creationTimestamp", 150_000), ("cluster-api,corbel -A", 50_000),
        ("edgeclusters,clusterupdates -A -o 'jsonpath-as-json={.items[*].status}'", 200_000),
        ("machines.cluster.x-k8s.io,hostmachines -A -o yaml", 200_000),
    ]

    /// How many logs of failing containers are included, and how many bytes of the end of each.
    static let logLimit = (count: 12, bytes: 8000)

    let effects: HostEffects

    func text() async -> String {
        let layout = try? await effects.files.nodeLayout()
        guard let kubeconfig = layout?.adminKubeconfig else { return "the host cannot read its settings\n" }
        let kubectl = "kubectl --kubeconfig=\(kubeconfig) --cache-dir=/run/corbel/kubectl --request-timeout=10s"
        var text = "the site at \(effects.time.now)\n"
        for (arguments, limit) in Self.queries {
            let output = await effects.commands.maskedOutput(of: "\(kubectl) get \(arguments)", limit: limit)
            text += "\n$ kubectl get \(arguments)\n\(output)"
        }
        let pods = try? await effects.commands.run(
            Command("sh", ["-c", "\(kubectl) get pods -A -o json"], outputLimit: 32 << 20))
        let list = try? JSONValue(parsing: pods?.output ?? [], limits: JSONLimits(bytes: 32 << 20, values: 2 << 20))
        for arguments in Self.logQueries(of: (list?["items"]?.arrayValue ?? []).map { Pod(json: $0) }) {
            let output = await effects.commands.maskedOutput(
                of: "\(kubectl) logs \(arguments)", limit: Self.logLimit.bytes)
            text += "\n$ kubectl logs \(arguments)\n\(output)"
        }
        return text
    }

    /// Returns the arguments of `kubectl logs` for the containers that have failed, or run without being ready.
    static func logQueries(of pods: [Pod]) -> [String] {
        let queries = pods.filter { !$0.isReady && $0.phase != "Succeeded" }.flatMap { pod in
            pod.containerStatuses.flatMap { container -> [String] in
                let names = [pod.namespace, pod.name, container["name"]?.stringValue ?? ""]
                let (isWaiting, hasCrashed) = (
                    container["state", "waiting"] != nil, container["lastState", "terminated"] != nil
                )
                // The names become part of a line of the shell.
                guard container["ready"] != true, container["state", "terminated", "exitCode"] != 0,
                    hasCrashed || !isWaiting,
                    names.joined().allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "-.".contains($0)) })
                else { return [] }
                let query = "-n \(names[0]) \(names[1]) -c \(names[2]) --tail=100"
                return hasCrashed && container["state", "running"] != nil ? [query, query + " --previous"] : [query]
            }
        }
        return Array(queries.prefix(logLimit.count))
    }
}
