import ControlLoop
public import CorbelAPI

/// A power state that the site's leader has to bring about through a host's BMC.
public struct PowerOrder: Sendable, Hashable {
    public let host: String
    public let bmc: BMC
    public let isOn: Bool

    /// Returns the orders for the fences, and for the hosts that should join and whose agents have not responded.
    ///
    /// - Parameter scope: The EdgeCluster, Cluster, Machines, HostMachines and Nodes, as a quorum of the datastore has
    ///   just returned them. A leader that is cut off therefore has no orders.
    public static func all(in scope: ClusterScope, now: Timestamp) -> [PowerOrder] {
        guard let cluster = scope.edgeCluster, !scope.isPaused(cluster) else { return [] }
        let rules = FencingRules(scope, now: now)
        let ofFences = cluster.fences.compactMap { fence -> (String, Bool)? in
            guard let view = fence.view(in: scope) else { return nil }
            if fence.phase == .poweringOn { return (fence.host, true) }
            let isDue = fence.phase == .poweringOff && view.node?.isUnreachable == true
            return isDue && rules.blocker(of: view) == nil ? (fence.host, false) : nil
        }
        let joining = scope.machines.map { MachineView($0, in: scope) }.filter {
            $0.hostMachine?.isProvisioned == false && !$0.machine.isDeleting && !$0.isInMaintenance && !$0.isRevoked
        }
        return (ofFences + joining.map { ($0.host, true) }).compactMap { host, isOn in
            cluster.bmcs[host].map { PowerOrder(host: host, bmc: $0, isOn: isOn) }
        }
    }

    /// Returns the cluster after the BMC has reported the ordered state.
    public func completed(in cluster: EdgeCluster) -> EdgeCluster {
        var next = cluster
        next.fences = cluster.fences.map { fence in
            guard fence.host == host, fence.phase == (isOn ? .poweringOn : .poweringOff) else { return fence }
            var done = fence
            done.phase = isOn ? .awaitingReturn : .evacuating
            return done
        }
        return next
    }
}
