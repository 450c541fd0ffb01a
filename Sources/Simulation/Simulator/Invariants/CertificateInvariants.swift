import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// Kubernetes certificates do not expire on a host that is up.
///
/// The site's leader has them renewed as long as host and leader can reach each other. The host itself handles what is
/// left a few minutes before the expiry, and what expired while it was off.
struct CertificateInvariant: Invariant {
    let name = "Kubernetes certificates do not expire while Corbel can renew them"
    /// With less time left than this, a host renews on its own; the leader has to act before.
    private static let reserve = HostStateMachine.Configuration().certificateReserve
    /// How long an undisturbed leader may take that can reach the host: long enough for every other host's turn.
    private static let leaderGracePeriod = Duration.seconds(600)
    /// How long a host may take that has nothing else in progress, also between two attempts of a step that fails.
    private static let hostGracePeriod = Duration.seconds(600)

    /// Since when a leader has been able to reach each host, with nothing in the way.
    private var heard: [Int: Timestamp] = [:]
    /// Since when each host has had an expired certificate, and nothing that keeps it from renewing it.
    private var ended: [Int: Timestamp] = [:]
    private var leaders: [Int: Int] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .passes(let site) = observation else { return [] }
        let isNewLeader = leaders[site] != world.leader(of: site)
        leaders[site] = world.leader(of: site)
        return world.sites[site].hosts.flatMap { host -> [String] in
            let disk = world.machines[host].disk
            let end = min(disk.certificatesExpiry, disk.kubeletCertificateExpiry)
            guard disk.isMember, end < world.now + .seconds(86_400) else {
                (heard[host], ended[host]) = (nil, nil)
                return []
            }
            if isNewLeader || !isHeard(host, world) {
                heard[host] = nil
            } else {
                heard[host] = heard[host] ?? world.now
            }
            return judgeLeader(host, end, world) + judgeHost(host, end, world)
        }
    }

    private func isHeard(_ host: Int, _ world: SimulatedWorld) -> Bool {
        let machine = world.machines[host]
        let site = world.sites[machine.site]
        guard let leader = world.leader(of: machine.site), world.serves(host), machine.agentIsUp,
            world.siteAnswers(host), world.siteAnswers(leader), machine.disk.hasEtcdMember,
            world.now >= world.newsIsLateUntil, machine.clockOffset == .zero, !machine.hasFailedStep,
            world.machines[leader].clockOffset == .zero, world.now >= machine.diskIsSlowUntil,
            world.now >= machine.diskIsFullUntil
        else { return false }
        // A host that cannot record that it is renewing, or whose renewal fails, holds up the others; they renew on
        // their own before the expiry.
        let isHeldUp = site.hosts.contains { other in
            world.now < world.machines[other].diskIsFullUntil + Self.leaderGracePeriod
                || world.machines[other].failing[.renewal]?.hasStruck == true
        }
        if isHeldUp { return false }
        // A host has one task at a time, and a host that is leaving is not renewed.
        let told = site.plane.snapshot[machine.key].map { HostMachine(json: $0.json) }
        guard let told, !told.isDeleting, world.clusterAtSite(machine.site)?.isAtSite == true else { return false }
        return told.task.map {
            $0.gate == .prepare || told.taskStatus?.id == $0.id && told.taskStatus?.phase.isFinal == true
        }
            ?? true
    }

    private mutating func judgeLeader(_ host: Int, _ end: Timestamp, _ world: SimulatedWorld) -> [String] {
        let limit = end - Self.reserve
        guard world.now >= limit, let since = heard[host], limit - since >= Self.leaderGracePeriod else { return [] }
        heard[host] = nil
        return ["the certificates of \(world.machines[host].name) are about to expire, and no leader has them renewed"]
    }

    private mutating func judgeHost(_ host: Int, _ end: Timestamp, _ world: SimulatedWorld) -> [String] {
        let machine = world.machines[host]
        let isFree = machine.agentIsUp && machine.clockOffset >= .zero && !machine.hasFailedStep
        // A worker needs its site's API server.
        let mayRenew = machine.disk.hasEtcdMember || world.siteAnswers(host)
        guard world.now >= end, isFree, mayRenew, !isBusy(machine), world.now >= machine.diskIsFullUntil else {
            ended[host] = nil
            return []
        }
        let since = ended[host] ?? world.now
        ended[host] = since
        guard world.now - since >= Self.hostGracePeriod else { return [] }
        ended[host] = nil
        return ["certificates of \(machine.name) have expired, and it does not renew them"]
    }

    private func isBusy(_ machine: SimulatedMachine) -> Bool {
        guard let running = machine.agent.running else { return false }
        if case .renewCertificates = running.action.operation { return false }
        return true
    }

    func atRest(in world: SimulatedWorld) -> [String] {
        world.machines.compactMap { machine in
            let end = min(machine.disk.certificatesExpiry, machine.disk.kubeletCertificateExpiry)
            guard machine.disk.isMember, !machine.isLost, end < world.now + .seconds(86_400) else { return nil }
            return "certificates of \(machine.name) are about to expire"
        }
    }
}

/// The hosts of a control plane renew their certificates one at a time, as far as they are asked to.
///
/// The others do not wait for a host that has been silent for minutes. It continues when it is back, and they learn of
/// that later.
struct OneRenewalInvariant: Invariant {
    let name = "hosts renew their certificates one at a time"
    /// How long a host is silent, at least, before the others continue without it.
    private static let patience = Duration.seconds(240)
    /// How long it may take until the others learn that a host is back.
    private static let news = Duration.seconds(120)

    private var silentSince: [Int: Timestamp] = [:]
    /// When each host was last silent, if it had been silent long enough to be missed.
    private var missed: [Int: Timestamp] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        switch observation {
        case .passes(let site):
            for host in world.sites[site].hosts { listen(to: host, world) }
            return []
        case .renews(let host): return judge(host, world)
        default: return []
        }
    }

    private mutating func listen(to host: Int, _ world: SimulatedWorld) {
        if world.serves(host), !world.isCutOffAtSite(host) {
            silentSince[host] = nil
        } else {
            let since = silentSince[host] ?? world.now
            silentSince[host] = since
            if world.now - since >= Self.patience { missed[host] = world.now }
        }
    }

    private func judge(_ host: Int, _ world: SimulatedWorld) -> [String] {
        guard isAsked(world.machines[host]), !wasMissed(host, world) else { return [] }
        let site = world.sites[world.machines[host].site]
        return site.hosts.compactMap { other in
            let machine = world.machines[other]
            // A host that is leaving the cluster does not count.
            let isLeaving = { (host: Int) in site.plane.snapshot[world.machines[host].key]?.isDeleting ?? true }
            guard other != host, !isLeaving(host), !isLeaving(other), !wasMissed(other, world),
                case .renewCertificates = machine.agent.running?.action.operation, isAsked(machine)
            else { return nil }
            return "\(world.machines[host].name) renews its certificates while \(machine.name) does"
        }
    }

    /// Whether the others may still be continuing without a host that is back.
    private func wasMissed(_ host: Int, _ world: SimulatedWorld) -> Bool {
        missed[host].map { world.now - $0 < Self.news } ?? false
    }

    private func isAsked(_ machine: SimulatedMachine) -> Bool {
        machine.agent.plan.record.current?.task.type == .renewCertificates
    }
}
