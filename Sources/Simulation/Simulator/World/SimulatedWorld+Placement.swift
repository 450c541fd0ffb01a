import APIMachinery
import ClusterControllers
import ControlLoop
import CorbelAPI
import Revisions

/// Node registration and the scheduler.
extension SimulatedWorld {
    /// kubeadm's default taint for a control-plane node.
    private static let controlPlaneTaint = Taint(WellKnown.controlPlaneNode, .noSchedule)

    /// Returns the node of a host as its kubelet registers it, with the labels and taints from its settings.
    func registeredNode(_ host: Int) -> Node {
        var node = Node(name: machines[host].name)
        let settings = settings(of: host)
        node.labels = settings?["labels"]?.stringMap ?? [:]
        node.labels["kubernetes.io/os"] = "linux"
        let taints = (settings?["taints"]?.arrayValue ?? []).compactMap(Taint.init(json:))
        node.taints = taints + [Taint(WellKnown.uninitializedNode, .noSchedule)]
        guard settings?["role"]?.stringValue == HostPool.Role.controlPlane.rawValue else { return node }
        node.labels[Self.controlPlaneTaint.key] = ""
        if settings?["taints"] == nil { node.taints.append(Self.controlPlaneTaint) }
        return node
    }

    /// Returns the settings in the host's bootstrap Secret.
    private func settings(of host: Int) -> JSONValue? {
        let name = ObjectName.bootstrapSecret(machines[host].key.name)
        let servers = [APIServerID.site(machines[host].site), .hub]
        let secret = servers.lazy.compactMap { self[$0].get(Secret.self, namespace: Self.namespace, name: name) }.first
        guard let value = secret?.json["data", "value"]?.stringValue.flatMap(Base64.decode) else { return nil }
        return try? JSONValue(parsing: value)
    }

    mutating func schedulePods(at site: Int) {
        let all = sites[site].apiServer.snapshot.list(Pod.self)
        let waiting = all.filter { $0.nodeName == nil && !$0.isDeleting && !$0.isHook }
        guard !waiting.isEmpty else { return }
        let nodes = sites[site].apiServer.snapshot.list(Node.self)
        let labels = Set(nodes.flatMap { $0.labels.keys })
        var placed = Dictionary(grouping: all.filter { $0.nodeName != nil }) { $0.nodeName ?? "" }
        for pod in waiting {
            let placement = PodPlacement(of: pod, knownLabels: labels)
            let volumeNode = sites[site].volumeNodes[pod.key] ?? sites[site].volumeNodes[pod.workloadKey]
            let fitting = nodes.filter { node in
                (volumeNode ?? node.name) == node.name
                    && placement.unschedulableReason(on: node, beside: placed[node.name] ?? []) == nil
            }
            let node = fitting.min { left, right in
                rank(of: left, for: pod, among: placed) < rank(of: right, for: pod, among: placed)
            }
            guard let node else { continue }
            var bound = pod
            bound.nodeName = node.name
            placed[node.name, default: []].append(bound)
            log("\(pod.name) is scheduled to \(node.name)")
            sites[site].apiServer.put(bound, now: now)
        }
    }

    /// A pod goes to the node of the lowest rank: that with the fewest pods. The pods of a StatefulSet, and those with
    /// anti-affinity such as CoreDNS, avoid each other first. In a rehearsal, those of every workload do, as with
    /// kube-scheduler's default topology spread constraints.
    private func rank(of node: Node, for pod: Pod, among placed: [String: [Pod]]) -> (Int, Int, String) {
        let pods = placed[node.name] ?? []
        let hasAntiAffinity = pod.spec["affinity", "podAntiAffinity"] != nil
        guard let owner = pod.controllerReference,
            owner.kind == Self.statefulSet.kind || hasAntiAffinity || configuration.isRehearsal
        else {
            return (0, pods.count, node.name)
        }
        return (pods.count { $0.controllerReference?.uid == owner.uid }, pods.count, node.name)
    }
}
