import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// One kube-proxy pod on each node, which represents all system DaemonSets.
extension SimulatedWorld {
    static let kubeProxy: DaemonSet = {
        var daemonSet = DaemonSet(namespace: "kube-system", name: "kube-proxy")
        daemonSet.uid = "kube-proxy"
        return daemonSet
    }()

    private static func kubeProxyKey(on node: String) -> ObjectKey {
        Pod.key(namespace: kubeProxy.namespace, name: "\(kubeProxy.name)-\(node)")
    }

    /// Creates the pod of each node that has none.
    mutating func createSystemPods(at site: Int) {
        for node in sites[site].apiServer.snapshot.list(Node.self) {
            let key = Self.kubeProxyKey(on: node.name)
            guard sites[site].apiServer.snapshot[key] == nil else { continue }
            var pod = Pod(namespace: key.namespace, name: key.name)
            pod.spec = ["nodeName": .string(node.name), "priorityClassName": "system-node-critical"]
            pod.setController(Self.kubeProxy)
            sites[site].apiServer.put(pod, now: now)
        }
    }

    /// Updates the status of a system pod, which restarts with its host and is never evicted. While the kubelet is
    /// unreachable, the status is stale. Returns whether the status will change with time alone.
    mutating func step(systemPod pod: Pod, of node: Node, on host: Int) -> Bool {
        let site = machines[host].site
        let isFailing = now < machines[host].systemPodFailsUntil
        if !node.isReady {
            report(pod, isReady: false, waiting: nil, at: site)
        } else if kubeletIsReachable(host) {
            let crashes = isFailing || behaviour(on: host) == .breaksSystemPods
            report(pod, isReady: !crashes, waiting: crashes ? "CrashLoopBackOff" : nil, at: site)
        }
        return isFailing
    }

    /// Returns the signal that the agent of a host reads from its system pod.
    func healthOfSystemPod(on host: Int) -> HealthSignal {
        let pod = sites[machines[host].site].apiServer.snapshot[Self.kubeProxyKey(on: machines[host].name)]
        let unready = pod.flatMap { UnreadySystemPod.all(among: [Pod($0)]).first }
        return unready.map { .failing($0.message) } ?? .healthy
    }
}
