import APIMachinery
import ControlLoop
public import CorbelAPI
import Revisions

/// A system pod that is assigned to a node, and is failing or not ready yet.
///
/// A system pod has the priority class `system-node-critical` or `system-cluster-critical`, as kube-proxy, CoreDNS,
/// Flannel, Calico and Cilium do, or belongs to a workload of the `cni` layer. Static pods are not included: the agent
/// of their host checks them.
///
/// A pod without a node does not count. It may be waiting for a node that is cordoned or down, or be a replica that a
/// small cluster never has room for.
public struct UnreadySystemPod: Sendable {
    private static let priorityClasses: Set<String> = ["system-node-critical", "system-cluster-critical"]

    public let pod: Pod
    /// The name of its node, which is also that of the host.
    public let host: String

    /// Returns the unready system pods among `pods`, in the same order.
    ///
    /// - Parameter networkManifests: The manifests of the `cni` layer, if the caller has them.
    public static func all(
        among pods: [Pod], networkManifests: @autoclosure () -> [Unstructured] = []
    ) -> [UnreadySystemPod] {
        let unready = pods.filter { !$0.isMirror && isUnready($0, among: pods) }
        if unready.isEmpty { return [] }
        let network = networkManifests()
        return unready.compactMap { pod in
            let isCritical = priorityClasses.contains(pod.spec["priorityClassName"]?.stringValue ?? "")
            guard let host = pod.nodeName, isCritical || network.contains(where: { $0.isWorkload(of: pod) }) else {
                return nil
            }
            return UnreadySystemPod(pod: pod, host: host)
        }
    }

    /// A pod that is terminating or has terminated, such as in a graceful node shutdown, counts only until it has a
    /// replacement. A ReplicaSet creates that at once, but a DaemonSet usually only when the old pod is gone.
    private static func isUnready(_ pod: Pod, among pods: [Pod]) -> Bool {
        guard pod.hasEnded else { return !pod.isReady }
        guard pod.isFromDaemonSet else { return false }
        return !pods.contains { other in
            other.nodeName == pod.nodeName && other.controllerReference == pod.controllerReference && !other.hasEnded
        }
    }

    /// What is wrong, such as `the system pod kube-system/kube-proxy-x7k2p on host-2 is not ready (ImagePullBackOff)`.
    public var message: String {
        "the system pod \(pod.namespace)/\(pod.name) on \(host) is not ready" + (reason.map { " (\($0))" } ?? "")
    }

    /// The reason as `kubectl get pods` shows it, or `nil` if all containers run.
    private var reason: String? {
        if pod.isDeleting { return "Terminating" }
        if pod.isFinished { return pod.status["reason"]?.stringValue ?? pod.phase }
        let waiting = pod.containerStatuses.compactMap { $0["state", "waiting", "reason"]?.stringValue }.first
        // A kubelet alternates between these two, and each change of the message would be a write.
        return waiting == "ErrImagePull" ? "ImagePullBackOff" : waiting
    }
}

extension ClusterScope {
    /// The unready system pods on all nodes. Until the `cni` layer's content is loaded, only priority classes count.
    var unreadySystemPods: [UnreadySystemPod] {
        UnreadySystemPod.all(
            among: snapshot.list(Pod.self),
            networkManifests: (revision?.layers ?? []).filter { $0.type == .cni }
                .compactMap { $0.embedding(snapshot.document) }.flatMap(\.manifests))
    }
}

extension Node {
    /// Whether the kubelet wrote the status in another boot of its host. After a reboot, a Node and its pods stay Ready
    /// until the new kubelet reports or the node controller notices. `false` if either boot ID is unknown.
    public func isStale(inBoot bootID: String?) -> Bool {
        guard let bootID, let reported = nodeInfo?["bootID"]?.stringValue, !reported.isEmpty else {
            return false
        }
        return reported != bootID
    }
}

extension Pod {
    fileprivate var hasEnded: Bool { isDeleting || isFinished }
}

extension Unstructured {
    /// Whether this is the manifest of a Deployment, DaemonSet or StatefulSet that selects the pod.
    fileprivate func isWorkload(of pod: Pod) -> Bool {
        groupKind.group == APIGroup.apps && (namespace.isEmpty ? "default" : namespace) == pod.namespace
            && LabelSelector(of: self)?.matches(pod.labels) == true
    }
}
