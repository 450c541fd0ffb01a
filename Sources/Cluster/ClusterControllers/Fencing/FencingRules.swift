import ControlLoop
import CorbelAPI

/// When a site may switch off one of its hosts. The reconciler asks before it starts, and ``PowerOrder`` again, with
/// objects that were read just before.
struct FencingRules {
    private let scope: ClusterScope
    private let members: [MachineView]
    private let now: Timestamp

    init(_ scope: ClusterScope, now: Timestamp) {
        self.scope = scope
        self.now = now
        members = scope.machines.map { MachineView($0, in: scope) }.filter { $0.hasJoined && $0.node != nil }
    }

    /// The members whose kubelets have stopped reporting.
    var unreachable: [MachineView] { members.filter { $0.node?.isUnreachable == true } }

    /// Returns why an unreachable host must keep its power, and what ends that; `nil` if it may be switched off.
    func blocker(of view: MachineView) -> (reason: String, remedy: String)? {
        if scope.edgeCluster?.fencing.isEnabled != true { return ("fencing is off", "spec.fencing.enabled is set") }
        if scope.edgeCluster?.shutdown != nil { return ("the site shuts down or starts", "its start has ended") }
        if view.isInMaintenance { return ("it is in maintenance", "its maintenance ends") }
        if isRebooting(view) {
            return ("its reboot is planned", "it has been away for \(scope.returnTimeout.goNotation)")
        }
        // The fault is then more likely this leader's own network.
        if unreachable.count * 2 > members.count {
            return ("more than half of the hosts are unreachable", "enough of them return")
        }
        if !keepsQuorum(without: view) {
            return ("the datastore may need its vote", "the other hosts of the control plane are healthy")
        }
        let addresses = (scope.edgeCluster?.bmcs ?? [:]).mapValues { $0.address.lowercased().split(separator: "/") }
        guard let own = addresses[view.host] else {
            return ("it has no BMC", "its EdgeHost has spec.bmc")
        }
        guard addresses.values.count(where: { $0 == own }) > 1 else { return nil }
        return ("another host has the same spec.bmc.address", "each EdgeHost names its own BMC")
    }

    private func isRebooting(_ view: MachineView) -> Bool {
        guard let host = view.hostMachine,
            host.isRebooting || !host.canTakeUpdateTask
                || host.disruptions.contains(where: { $0.endsBoot && $0.phase == .returning })
        else { return false }
        return view.timeToBoot(within: scope.returnTimeout, now: now) > .zero
    }

    /// A host whose kubelet hangs may still vote. Without a quorum, nobody would switch it on again.
    private func keepsQuorum(without view: MachineView) -> Bool {
        guard view.machine.isControlPlane else { return true }
        let voters = scope.hostMachines.count { $0.datastoreMember?.isLearner == false }
        let others = members.filter { $0.host != view.host && $0.isHealthyVoter && $0.node?.isUnreachable == false }
        return others.count * 2 > voters
    }
}
