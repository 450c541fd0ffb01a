import ControlLoop
import CorbelAPI
import HostStateMachine

/// Control-plane hosts run their renewal tasks one at a time.
///
/// The leader skips a host that has been unreachable for minutes. That host resumes its task when it is back, which may
/// overlap with another renewal.
struct SerialRenewalInvariant: Invariant {
    let name = "hosts renew their certificates one at a time"
    /// How long a host is unreachable, at least, before the leader skips it.
    private static let gracePeriod = Duration.seconds(240)
    /// How long the leader may take to notice that a host is back.
    private static let noticeTime = Duration.seconds(120)

    private var unreachableSince: [Int: Timestamp] = [:]
    /// The last time at which each host had been unreachable for at least `gracePeriod`.
    private var skippedAt: [Int: Timestamp] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .timePassed(let site):
            for host in world.sites[site].hosts { trackReachability(of: host, world) }
            return []
        case .renews(let host): return check(host, world)
        default: return []
        }
    }

    private mutating func trackReachability(of host: Int, _ world: SimulatedWorld) {
        if world.isAvailable(host), !world.isCutOffAtSite(host) {
            unreachableSince[host] = nil
        } else {
            let since = unreachableSince[host] ?? world.now
            unreachableSince[host] = since
            if world.now - since >= Self.gracePeriod { skippedAt[host] = world.now }
        }
    }

    private func check(_ host: Int, _ world: SimulatedWorld) -> [String] {
        guard hasRenewalTask(world.machines[host]), !wasSkipped(host, world) else { return [] }
        let site = world.sites[world.machines[host].site]
        return site.hosts.compactMap { other in
            let machine = world.machines[other]
            // A host that is leaving the cluster does not count.
            let isLeaving = { (host: Int) in site.apiServer.snapshot[world.machines[host].key]?.isDeleting ?? true }
            guard other != host, !isLeaving(host), !isLeaving(other), !wasSkipped(other, world),
                case .renewCertificates = machine.agent.running?.action.operation, hasRenewalTask(machine)
            else { return nil }
            return "\(world.machines[host].name) renews its certificates while \(machine.name) does"
        }
    }

    /// Whether the leader may still be skipping a host that is back.
    private func wasSkipped(_ host: Int, _ world: SimulatedWorld) -> Bool {
        skippedAt[host].map { world.now - $0 < Self.noticeTime } ?? false
    }

    private func hasRenewalTask(_ machine: SimulatedMachine) -> Bool {
        machine.agent.stateMachine.record.current?.task.type == .renewCertificates
    }
}
