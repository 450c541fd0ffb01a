import ControlLoop
import CorbelAPI

extension Node {
    /// Whether Corbel has set the condition `NetworkUnavailable`. Pod networks set it too.
    var isStartingNetwork: Bool { condition(.networkUnavailable)?.reason == .podNetworkStarting }

    /// Returns the Node with the condition `NetworkUnavailable`, from when it is not Ready until the agent of its pod
    /// network is ready. Cilium makes a node Ready some seconds before its data path works.
    ///
    /// After a power cut, kubelet restarts the pods on the host's network at once, although the node is not Ready. A
    /// load balancer such as MetalLB would take its addresses back and drop their traffic. It heeds this condition.
    ///
    /// The condition also taints the node, and the operator of a pod network may not tolerate that. So it is set only
    /// while another node can take both the traffic and that operator.
    func reportingNetwork(in snapshot: Snapshot, now: Timestamp) -> Node {
        // The agent of a secondary network may keep failing on a node that works.
        let hasJustStarted = hasBecomeReady(within: .seconds(300), now: now)
        let lacksNetwork = !isReady || isStartingNetwork && hasJustStarted && hasUnreadyNetworkAgent(in: snapshot)
        let isUnavailable =
            lacksNetwork
            && snapshot.list(Node.self).contains { $0.isReady && !$0.isUnschedulable && !$0.isStartingNetwork }
        guard isUnavailable ? !isTrue(.networkUnavailable) : isStartingNetwork else { return self }
        var conditions = (json["status", "conditions"]?.arrayValue ?? []).filter { $0["type"] != "NetworkUnavailable" }
        if isUnavailable {
            conditions.append([
                "type": "NetworkUnavailable", "status": "True", "lastTransitionTime": .string(now.rfc3339),
                "reason": .string(ConditionReason.podNetworkStarting.rawValue),
                "message": "the node or the agent of its pod network is not ready",
            ])
        }
        var node = self
        node.json["status", "conditions"] = .array(conditions)
        return node
    }

    /// The Kubernetes label, with any value, of a node that load balancers must not send traffic to.
    static let exclusionLabel = "node.kubernetes.io/exclude-from-external-load-balancers"

    /// Whether Corbel keeps load balancers from the node, because it has just started or is not Ready.
    var defersLoadBalancers: Bool { labels[Self.exclusionLabel] == Self.deferralValue }

    /// Tells Corbel's exclusion from kubeadm's and from a user's.
    private static let deferralValue = "corbel-node-starting"

    /// Returns the Node excluded from load balancers, from when it is not Ready until its pod network works, but only
    /// while another node can take the traffic.
    ///
    /// The condition `NetworkUnavailable` is not enough: Cilium clears it as soon as its agent is ready, and only then
    /// compiles the programs that route Services. That has taken a minute on overloaded hosts. A ready pod shows that
    /// it is almost done, so the node waits 30 seconds with one and two minutes without. The longer wait delays only
    /// a Service with `externalTrafficPolicy: Local` whose pods use this host's network.
    func deferringLoadBalancers(in snapshot: Snapshot, now: Timestamp) -> Node {
        let label = Self.exclusionLabel
        guard labels[label] == nil || defersLoadBalancers else { return self }
        var delay: Duration { .seconds(hasReadyPodOnPodNetwork(in: snapshot) ? 30 : 120) }
        let isStarting =
            !isReady || defersLoadBalancers && (isStartingNetwork || hasBecomeReady(within: delay, now: now))
        let isDeferred =
            isStarting
            && snapshot.list(Node.self).contains {
                $0.isReady && !$0.isUnschedulable && !$0.isTrue(.networkUnavailable) && $0.labels[label] == nil
            }
        guard isDeferred != defersLoadBalancers else { return self }
        var node = self
        node.labels[label] = isDeferred ? Self.deferralValue : nil
        return node
    }

    /// Whether the Ready condition changed less than `delay` ago. A time far in the future counts as long ago, since
    /// kubelet keeps the time that it has reported even if the host's clock was hours ahead when it booted.
    private func hasBecomeReady(within delay: Duration, now: Timestamp) -> Bool {
        (condition(.ready)?.lastTransitionTime ?? now).remaining(of: delay, now: now) != nil
    }

    private func hasReadyPodOnPodNetwork(in snapshot: Snapshot) -> Bool {
        snapshot.list(Pod.self).contains { $0.nodeName == name && $0.isReady && $0.spec["hostNetwork"] != true }
    }

    private func hasUnreadyNetworkAgent(in snapshot: Snapshot) -> Bool {
        snapshot.list(Pod.self).contains { $0.isNetworkAgent(of: name) && !$0.isReady && !$0.isFinished }
    }
}

extension Pod {
    /// Whether the pod configures the pod network of a node, as those of Cilium, Calico and Flannel do.
    func isNetworkAgent(of node: String) -> Bool {
        nodeName == node && isFromDaemonSet && spec["hostNetwork"] == true
            && (spec["volumes"]?.arrayValue ?? []).contains {
                $0["hostPath", "path"]?.stringValue?.contains("/etc/cni") == true
            }
    }
}
