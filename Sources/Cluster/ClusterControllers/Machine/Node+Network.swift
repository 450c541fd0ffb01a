import ControlLoop
import CorbelAPI

extension Node {
    /// Returns the Node with the condition `NetworkUnavailable` while it is not Ready, and so may have no pod network.
    ///
    /// After a power cut, kubelet restarts the pods on the host's network at once, although the node is not Ready. A
    /// load balancer such as MetalLB would take its addresses back and drop their traffic. It heeds this condition.
    ///
    /// The condition also taints the node, and the operator of a pod network may not tolerate that. So it is set only
    /// while another node can take both the traffic and that operator.
    func reportingNetwork(in snapshot: Snapshot, now: Timestamp) -> Node {
        let present = condition(.networkUnavailable)
        let isUnavailable = !isReady && snapshot.list(Node.self).contains { $0.isReady && !$0.isUnschedulable }
        guard isUnavailable ? present?.status != .isTrue : present?.reason == .podNetworkStarting else { return self }
        var conditions = (json["status", "conditions"]?.arrayValue ?? []).filter { $0["type"] != "NetworkUnavailable" }
        if isUnavailable {
            conditions.append([
                "type": "NetworkUnavailable", "status": "True", "lastTransitionTime": .string(now.rfc3339),
                "reason": .string(ConditionReason.podNetworkStarting.rawValue),
                "message": "the node is not Ready, so its pod network may not work",
            ])
        }
        var node = self
        node.json["status", "conditions"] = .array(conditions)
        return node
    }
}
