import ControlLoop
import CorbelAPI
import HostStateMachine
import ClusterControllers

/// What an agent does besides carrying out actions: it follows its HostMachine, reports, checks its health, and on a
/// control-plane host stands for election.
extension SimulatedWorld {
    private static let lookInterval = Duration.seconds(3)
    /// While the host belongs to no cluster.
    private static let idleInterval = Duration.seconds(5)
    private static let healthCheckInterval = Duration.seconds(5)
    /// While no decision depends on it.
    private static let idleHealthCheckInterval = Duration.seconds(15)

    // MARK: The machine's object

    /// Looks for the host's machine in the site's plane first, then in the hub's.
    mutating func look(from host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        if answers(.hub, to: host) {
            recordHeartbeat(from: host)
            // The hub knows where a site is once the site runs the cluster.
            if !machines[host].disk.knowsSite, clusterAtHub(machines[host].site).isAtSite {
                machines[host].disk.knowsSite = true
            }
        }
        var answered = false
        for plane in [PlaneID.site(machines[host].site), .hub] where answers(plane, to: host) {
            answered = true
            guard let found = machine(of: host, in: plane) else { continue }
            plan(.agentLooks(host, agent: agent), in: Self.lookInterval + chance.duration(.zero...(.milliseconds(500))))
            take(HostMachine(json: found.json), from: plane, on: host)
            return deliver(from: host, to: plane)
        }
        plan(.agentLooks(host, agent: agent), in: Self.idleInterval + chance.duration(.zero...(.milliseconds(500))))
        // A machine that no plane has any more has been released.
        if answered { machines[host].agent.seen = nil }
    }

    private func machine(of host: Int, in plane: PlaneID) -> Unstructured? {
        guard plane == .hub else { return self[plane].snapshot[machines[host].key] }
        // From the commit of a pivot on, the hub does not show hosts what is left there, except for its own orders.
        // Nor does a restored hub, until it has heard from the site.
        let cluster = clusterAtHub(machines[host].site)
        let isShown = !cluster.isAtSite && !cluster.isRestored
        return (isShown ? hub.snapshot[machines[host].key] : nil) ?? hub.snapshot[machines[host].resetKey]
    }

    private mutating func take(_ found: HostMachine, from plane: PlaneID, on host: Int) {
        let seen = machines[host].agent.seen
        if let seen, seen.uid == found.uid, seen.resourceVersion == found.resourceVersion,
            machines[host].agent.seenPlane == plane
        {
            return
        }
        if seen?.uid != found.uid { machines[host].agent.delivered = nil }
        machines[host].agent.seen = found
        machines[host].agent.seenPlane = plane
        let spec = HostSpec(found)
        if seen.map({ HostSpec($0) }) != spec { feed(host, .specChanged(spec)) }
    }

    /// Writes the latest report over the machine as last seen. The next look resolves a conflict.
    private mutating func deliver(from host: Int, to plane: PlaneID) {
        let site = machines[host].site
        guard !sites[site].isPivoting, let seen = machines[host].agent.seen else { return }
        var delivery = SimulatedAgent.Delivery(
            plane: plane, version: seen.resourceVersion, report: machines[host].agent.reports,
            isEtcdLeader: sites[site].etcd.leader == host, isEtcdHealthy: isUp(site: site) && memberIsAlive(host),
            voters: sites[site].etcd.members, learners: sites[site].etcd.learners, numbers: sites[site].etcd.numbers)
        guard machines[host].agent.delivered != delivery else { return }
        var updated = seen
        updated.isProvisioned = true
        updated.json["status", "addresses"] = [
            ["type": "InternalIP", "address": .string(Self.address(of: host))]
        ]
        // etcd does not tell a learner about members, so its host does not know the learner's ID.
        let knowsMember = machines[host].disk.hasEtcdMember && !delivery.learners.contains(host)
        updated.json["status", "etcd"] = knowsMember ? etcdStatus(of: host, delivery) : nil
        machines[host].agent.report?.write(into: &updated)
        if updated != seen {
            do {
                let author = "agent \(machines[host].name)"
                guard let stored = try perform(.updateStatus(Unstructured(updated)), on: plane, author) else { return }
                machines[host].agent.seen = HostMachine(json: stored.json)
                delivery.version = stored.resourceVersion
            } catch {
                return trace.mix(1)
            }
        }
        machines[host].agent.delivered = delivery
    }

    private func answers(_ plane: PlaneID, to host: Int) -> Bool {
        plane == .hub
            ? linkIsUp(to: machines[host].site) && !isCutOffFromHub(host)
            : machines[host].disk.knowsSite && siteAnswers(host)
    }

    private static func address(of host: Int) -> String { "10.0.0.\(host + 1)" }

    private func etcdStatus(of host: Int, _ delivery: SimulatedAgent.Delivery) -> JSONValue {
        let members = (delivery.voters + delivery.learners).map { member -> JSONValue in
            let (name, isLearner) = (machines[member].name, delivery.learners.contains(member))
            // The learners that failed joins leave behind have never started, so they have no name.
            return [
                "id": .string(memberID(of: member)), "name": .string(isLearner ? "" : name),
                "address": .string(Self.address(of: member)), "learner": .bool(isLearner),
            ]
        }
        return [
            "id": .string(memberID(of: host)), "name": .string(machines[host].name),
            "leader": .bool(delivery.isEtcdLeader),
            "healthy": .bool(delivery.isEtcdHealthy), "learner": false, "members": .array(members),
        ]
    }

    // MARK: Health

    mutating func checkHealth(on host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        watchCertificates(of: host)
        let isUrgent = machines[host].agent.plan.wantsHealth
        if isUrgent || machines[host].disk.isMember { feed(host, .health(health(of: host))) }
        let interval = isUrgent ? Self.healthCheckInterval : Self.idleHealthCheckInterval
        plan(.agentChecksHealth(host, agent: agent), in: interval)
    }

    private func health(of host: Int) -> HealthReport {
        let site = machines[host].site
        var report = HealthReport(network: .healthy, agent: .healthy)
        report.kubelet = serves(host) && kubeletIsHealthy(host) ? .healthy : .failing("it is inactive")
        let siteAnswers = siteAnswers(host)
        report.apiServer = siteAnswers ? .healthy : .failing("it does not answer")
        report.hubLink = answers(.hub, to: host) ? .healthy : .failing("the hub does not answer")
        if siteAnswers {
            let node = sites[site].plane.get(Node.self, name: machines[host].name)
            let current = node?.isStale(inBoot: bootID(of: host)) == false ? node : nil
            report.node = current?.isReady == true ? .healthy : .failing("its Node is not Ready")
            report.awaitsPodNetwork = current?.awaitsNetwork ?? false
            report.systemPods = healthOfSystemPod(on: host)
        }
        if machines[host].disk.hasEtcdMember {
            report.etcdMember =
                siteAnswers && serves(host) && certificatesAreValid(on: host)
                ? .healthy : .failing("it does not answer")
            report.quorum = siteAnswers ? .healthy : .failing("etcd does not answer for the cluster")
            report.etcdMembers = sites[site].etcd.members.count
        }
        return report
    }

    // MARK: The site's leader

    /// Takes the election one step further. As in the agent, requests are answered within the step.
    mutating func standForElection(_ host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        guard machines[host].disk.hasEtcdMember else {
            return endCandidacy(host)
        }
        if machines[host].agent.election == nil {
            let identity = machines[host].name
            machines[host].agent.election = LeaderElection(
                .init(identity: identity, lease: Lease.key(namespace: "kube-system", name: "corbel")))
        }
        elect(host, .tick)
        let wake = machines[host].agent.election?.nextWake ?? now + .seconds(2)
        plan(.election(host, agent: agent), in: max(.milliseconds(100), wake - now))
    }

    /// Has a control-plane host's agent stand for election, for as long as it runs and the host is one.
    mutating func becomeCandidate(_ host: Int) {
        guard !machines[host].agent.isCandidate else { return }
        machines[host].agent.isCandidate = true
        plan(.election(host, agent: machines[host].agents), in: .seconds(6))
    }

    private mutating func endCandidacy(_ host: Int) {
        machines[host].agent.election = nil
        machines[host].agent.isCandidate = false
        stop(.site(host: host))
    }

    /// Has a leader that is about to reboot release the lease, unless it is the only control-plane host. Returns the
    /// hosts whose watches report that.
    mutating func releaseLease(of host: Int) -> [Int] {
        guard machines[host].agent.election?.isLeading == true else { return [] }
        let others = sites[machines[host].site].hosts.filter { $0 != host && machines[$0].disk.hasEtcdMember }
        if !others.isEmpty { elect(host, .release) }
        return others
    }

    /// Passes an event to a host's election, if it takes part in one, and carries out what follows.
    mutating func elect(_ host: Int, _ first: LeaderElection.Event) {
        // An election has one request in flight at a time.
        var next: LeaderElection.Event? = first
        while let event = next {
            next = nil
            let draw = chance.fraction()
            let clock = wallClock(of: host)
            guard
                let actions = machines[host].agent.election?.handle(event, now: now, wallClock: clock, random: draw)
            else { return }
            for action in actions {
                switch action {
                case .startLeading(let transitions):
                    tell("\(machines[host].name) leads the site, after \(transitions) transitions")
                    start(
                        .site(host: host), configuration.siteReconcilers(LeadershipTerm(transitions: transitions)))
                case .stopLeading(let reason):
                    tell("\(machines[host].name) no longer leads the site: \(reason)")
                    stop(.site(host: host))
                case .read, .write: next = answer(to: action, of: host)
                }
            }
        }
    }

    /// Answers a request for the site's lease.
    private mutating func answer(to request: LeaderElection.Action, of host: Int) -> LeaderElection.Event? {
        guard siteAnswers(host), certificatesAreValid(on: host) else {
            return .failed(StatusError(.serviceUnavailable, "no quorum"))
        }
        let site = machines[host].site
        switch request {
        case .startLeading, .stopLeading: return nil
        case .read(let key): return .read(sites[site].plane.snapshot[key].map { Lease(json: $0.json) })
        case .write(let intent):
            do {
                guard let stored = try sites[site].plane.perform(intent, now: now) else {
                    return .failed(StatusError(.internalError, "a lease was not stored"))
                }
                return .written(Lease(json: stored.json))
            } catch {
                return .failed(error)
            }
        }
    }

    /// Returns the host that leads a site, if there is one.
    func leader(of site: Int) -> Int? { sites[site].hosts.first { siteProcesses[$0] != nil } }
}
