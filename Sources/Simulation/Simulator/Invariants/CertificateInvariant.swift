import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// Kubernetes certificates do not expire on a host that is up.
///
/// The site's leader issues renewal tasks to the hosts that it can reach. A host renews on its own a few minutes before
/// the expiry, and after certificates have expired while it was off.
struct CertificateInvariant: Invariant {
    let name = "Kubernetes certificates do not expire while Corbel can renew them"
    /// With less validity left, a host renews on its own. The leader has to act earlier.
    private static let reserve = HostStateMachine.Configuration().renewBefore
    /// How long the leader may take to renew a reachable host, including the turns of all other hosts.
    private static let leaderGracePeriod = Duration.seconds(600)
    /// How long an idle host may take to renew, including the delay between two attempts.
    private static let hostGracePeriod = Duration.seconds(600)

    /// Since when the current leader has been able to renew each host.
    private var renewableSince: [Int: Timestamp] = [:]
    /// Since when each host has had an expired certificate and been able to renew it.
    private var expiredSince: [Int: Timestamp] = [:]
    private var leaders: [Int: Int] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .timePassed(let site) = observation else { return [] }
        let isNewLeader = leaders[site] != world.leader(of: site)
        leaders[site] = world.leader(of: site)
        return world.sites[site].hosts.flatMap { host -> [String] in
            let disk = world.machines[host].disk
            let end = min(disk.certificatesExpiry, disk.kubeletCertificateExpiry)
            guard disk.isMember, end < world.now + .seconds(86_400) else {
                (renewableSince[host], expiredSince[host]) = (nil, nil)
                return []
            }
            if isNewLeader || !isRenewable(host, world) {
                renewableSince[host] = nil
            } else {
                renewableSince[host] = renewableSince[host] ?? world.now
            }
            return checkLeader(host, end, world) + checkHost(host, end, world)
        }
    }

    private func isRenewable(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        guard let leader = world.leader(of: machine.site), world.isAvailable(host), machine.agentIsUp,
            world.canReachSite(host), world.canReachSite(leader), machine.disk.hasDatastoreMember,
            world.now >= world.propagationIsSlowUntil, machine.clockOffset == .zero, !machine.hasFailedStep,
            world.machines[leader].clockOffset == .zero, world.now >= machine.diskIsSlowUntil,
            world.now >= machine.diskIsFullUntil
        else { return false }
        // A host with a full disk or a failing renewal blocks the others, which then renew on their own.
        let isBlocked = site.hosts.contains { other in
            world.now < world.machines[other].diskIsFullUntil + Self.leaderGracePeriod
                || world.machines[other].failing[.renewal]?.hasFailed == true
        }
        if isBlocked { return false }
        // A host has one task at a time, and a host that is leaving is not renewed.
        let hostMachine = site.apiServer.snapshot[machine.key].map { HostMachine(json: $0.json) }
        guard let hostMachine, !hostMachine.isDeleting, world.clusterAtSite(machine.site)?.isAtSite == true else {
            return false
        }
        return hostMachine.task.map {
            $0.gate == .prepare || hostMachine.taskStatus?.id == $0.id && hostMachine.taskStatus?.phase.isFinal == true
        }
            ?? true
    }

    private mutating func checkLeader(_ host: Int, _ end: Timestamp, _ world: SimulatedWorld) -> [String] {
        let limit = end - Self.reserve
        guard world.now >= limit, let since = renewableSince[host], limit - since >= Self.leaderGracePeriod else {
            return []
        }
        renewableSince[host] = nil
        return ["the certificates of \(world.machines[host].name) are about to expire, and no leader has them renewed"]
    }

    private mutating func checkHost(_ host: Int, _ end: Timestamp, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        let isFree = machine.agentIsUp && machine.clockOffset >= .zero && !machine.hasFailedStep
        // A worker needs its site's API server.
        let mayRenew = machine.disk.hasDatastoreMember || world.canReachSite(host)
        guard world.now >= end, isFree, mayRenew, !isBusy(machine), world.now >= machine.diskIsFullUntil else {
            expiredSince[host] = nil
            return []
        }
        let since = expiredSince[host] ?? world.now
        expiredSince[host] = since
        guard world.now - since >= Self.hostGracePeriod else { return [] }
        expiredSince[host] = nil
        return ["certificates of \(machine.name) have expired, and it does not renew them"]
    }

    private func isBusy(_ machine: SimulatedMachine) -> Bool {
        guard let running = machine.agent.running else { return false }
        if case .renewCertificates = running.action.operation { return false }
        return true
    }

    func checkConverged(_ world: SimulatedWorld) -> [String] {
        world.machines.compactMap { machine in
            let end = min(machine.disk.certificatesExpiry, machine.disk.kubeletCertificateExpiry)
            guard machine.disk.isMember, !machine.isLost, end < world.now + .seconds(86_400) else { return nil }
            return "certificates of \(machine.name) are about to expire"
        }
    }
}
