import ClusterControllers
import ControlLoop
import ControllerTestSupport
import CorbelAPI

extension TestWorld {
    var disruptionOutcome: Outcome {
        DisruptionReconciler(term: LeadershipTerm(transitions: 1))
            .reconcile(Cluster.key(namespace: "site", name: "edge"), in: site.snapshot, now: now)
    }

    var cordonedNodes: [String] { site.snapshot.list(Node.self).filter(\.isUnschedulable).map(\.name) }

    /// Returns the hosts that have a request in a phase.
    func hosts(in phase: DisruptionRequest.Phase) -> [String] {
        site.snapshot.list(HostMachine.self).flatMap { $0.disruptions }.filter { $0.phase == phase }.map { $0.host }
    }

    mutating func changeHost(_ host: String, _ change: (inout HostMachine) -> Void) {
        site.change(HostMachine.self, "edge-\(host)", change)
    }

    mutating func hold(on host: String, for length: Duration) {
        let end = now + length
        changeHost(host) { $0.updateHold = UpdateHold(json: ["until": .string(end.rfc3339)]) }
    }

    /// Stores what an agent does for a user.
    mutating func request(_ reason: DisruptionRequest.Reason, of host: String) {
        let request = DisruptionRequest(reason, id: "1", endingBoot: "first", expires: now + .seconds(3600))
        changeHost(host) {
            $0.bootID = "first"
            $0.requestedDisruption = request
        }
    }

    mutating func goDown(_ host: String) {
        changeHost(host) { $0.isRebooting = true }
        powerOff(host)
    }

    /// Starts the host's agent in a new boot. Its node is not ready yet.
    mutating func boot(_ host: String) {
        changeHost(host) {
            $0.isRebooting = false
            $0.bootID = "second"
        }
    }
}
