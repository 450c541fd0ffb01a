import ClusterControllers
import ControlLoop
import CorbelAPI
import HostStateMachine

/// The agent's background work: it polls its HostMachine, writes the status, checks the host's health, and on a
/// control-plane host takes part in leader election.
extension SimulatedWorld {
    private static let pollInterval = Duration.seconds(3)
    /// The poll interval while the host belongs to no cluster.
    private static let idleInterval = Duration.seconds(5)
    private static let healthCheckInterval = Duration.seconds(5)
    /// The interval while the state machine does not want health reports.
    private static let idleHealthCheckInterval = Duration.seconds(15)

    // MARK: The HostMachine

    /// Reads the host's HostMachine from the site's API server, or else from the hub's.
    mutating func pollMachine(from host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        if canReach(.hub, to: host) {
            recordHeartbeat(from: host)
            prepareRestore(on: host)
            exchangeRepair(with: host)
            // The hub knows where a site is once the site runs the cluster.
            if !machines[host].disk.knowsSite, clusterAtHub(machines[host].site).isAtSite {
                machines[host].disk.knowsSite = true
            }
        }
        var reachedServer = false
        for server in [APIServerID.site(machines[host].site), .hub] where canReach(server, to: host) {
            reachedServer = true
            guard let found = machine(of: host, in: server) else { continue }
            let interval = timeline?.isTimed == true ? .milliseconds(500) : Self.pollInterval
            schedule(
                .agentPolls(host, agent: agent), in: interval + rng.duration(.zero...(.milliseconds(500))))
            receive(HostMachine(json: found.json), from: server, on: host)
            deliver(from: host, to: server)
            return useGrant(on: host, from: server)
        }
        schedule(.agentPolls(host, agent: agent), in: Self.idleInterval + rng.duration(.zero...(.milliseconds(500))))
        // If no reachable server has the HostMachine, the host has been released.
        if reachedServer { machines[host].agent.seen = nil }
    }

    /// Whether the hub has the host's EdgeHost, without which `HostAuthorizer` shows it nothing. The virtual machines
    /// of a force-detached site lose theirs while they still run.
    func isRegistered(_ host: Int) -> Bool {
        hub.snapshot[EdgeHost.key(namespace: Self.namespace, name: machines[host].name)] != nil
    }

    private func machine(of host: Int, in server: APIServerID) -> Unstructured? {
        guard server == .hub else { return self[server].snapshot[machines[host].key] }
        guard isRegistered(host) else { return nil }
        // After the pivot's commit, and while a restored hub waits for the site, the hub shows a host only the
        // HostMachine for its reset.
        let cluster = clusterAtHub(machines[host].site)
        let isShown = !cluster.isAtSite && !cluster.isRestored
        return (isShown ? hub.snapshot[machines[host].key] : nil) ?? hub.snapshot[machines[host].resetKey]
    }

    private mutating func receive(_ found: HostMachine, from server: APIServerID, on host: Int) {
        let seen = machines[host].agent.seen
        if let seen, seen.uid == found.uid, seen.resourceVersion == found.resourceVersion,
            machines[host].agent.seenServer == server
        {
            return
        }
        if seen?.uid != found.uid { machines[host].agent.delivered = nil }
        machines[host].agent.seen = found
        machines[host].agent.seenServer = server
        let spec = HostSpec(found)
        if seen.map({ HostSpec($0) }) != spec { feed(host, .specChanged(spec)) }
    }

    /// Writes the latest report into the HostMachine as last read. The next poll resolves a conflict.
    private mutating func deliver(from host: Int, to server: APIServerID) {
        let site = machines[host].site
        guard !sites[site].isPivoting, let seen = machines[host].agent.seen else { return }
        var delivery = SimulatedAgent.Delivery(
            server: server, version: seen.resourceVersion, report: machines[host].agent.reports,
            isEtcdLeader: sites[site].etcd.leader == host, isEtcdHealthy: isUp(site: site) && memberIsAlive(host),
            members: sites[site].etcd.members, reserves: sites[site].etcd.reserves, learners: sites[site].etcd.learners,
            numbers: sites[site].etcd.numbers)
        guard machines[host].agent.delivered != delivery else { return }
        var updated = seen
        updated.isProvisioned = true
        updated.isRebooting = false
        updated.addresses = [MachineAddress(internalIP: Self.address(of: host))]
        // A learner cannot list members, so its host does not know its member ID.
        let knowsMember = machines[host].disk.hasDatastoreMember && !delivery.learners.contains(host)
        updated.datastore = knowsMember ? etcdStatus(of: host, delivery) : nil
        if configuration.hasProvider, knowsMember {
            updated.apiServer = APIServerAddress(endpoint: "\(Self.address(of: host)):6443", caBundle: "CA")
        }
        machines[host].agent.report?.write(into: &updated)
        if updated != seen {
            do {
                let author = "agent \(machines[host].name)"
                guard let stored = try perform(.updateStatus(Unstructured(updated)), on: server, author) else { return }
                machines[host].agent.seen = HostMachine(json: stored.json)
                delivery.version = stored.resourceVersion
            } catch {
                return trace.mix(1)
            }
        }
        machines[host].agent.delivered = delivery
    }

    private func canReach(_ server: APIServerID, to host: Int) -> Bool {
        if provider.tokens[host] != nil { return false }
        return server == .hub
            ? linkIsUp(to: machines[host].site) && !isCutOffFromHub(host)
            : machines[host].disk.knowsSite && canReachSite(host)
    }

    private static func address(of host: Int) -> String { "10.0.0.\(host + 1)" }

    private func etcdStatus(of host: Int, _ delivery: SimulatedAgent.Delivery) -> DatastoreStatus {
        let etcd = sites[machines[host].site].etcd
        var status = DatastoreStatus()
        status.role = etcd.role(of: host)
        status.id = memberID(of: host)
        status.name = machines[host].name
        status.isLeader = delivery.isEtcdLeader
        status.isHealthy = delivery.isEtcdHealthy
        status.isLearner = false
        status.members = (delivery.members + delivery.learners).map { index in
            let isLearner = delivery.learners.contains(index)
            var member = DatastoreStatus.Member()
            member.id = memberID(of: index)
            // A learner that a failed join left behind never started, so it has no name.
            member.name = isLearner ? "" : machines[index].name
            member.address = Self.address(of: index)
            member.isLearner = isLearner
            member.role = etcd.role(of: index)
            return member
        }
        return status
    }

    // MARK: Health

    mutating func checkHealth(on host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        watchCertificates(of: host)
        let isUrgent = machines[host].agent.stateMachine.wantsHealth
        let lacksNetwork = machines[host].bootedBehaviour == .lacksNetwork
        if isUrgent || machines[host].disk.isMember || lacksNetwork { feed(host, .health(health(of: host))) }
        let interval = isUrgent ? Self.healthCheckInterval : Self.idleHealthCheckInterval
        schedule(.agentChecksHealth(host, agent: agent), in: interval)
    }

    private func health(of host: Int) -> HealthReport {
        let site = machines[host].site
        var report = HealthReport(network: .healthy, agent: .healthy)
        (report.nodeServiceName, report.datastoreName) = ("kubelet", "etcd")
        report.nodeService = isAvailable(host) && kubeletIsHealthy(host) ? .healthy : .failing("it is inactive")
        if machines[host].bootedBehaviour == .lacksNetwork { report.network = .failing("no interface has its address") }
        report.hub = canReach(.hub, to: host) ? .healthy : .failing("it is unreachable")
        if report.hub != .healthy { report.neighbourReachesHub = neighbourReachesHub(of: host) }
        let canReachSite = canReachSite(host)
        report.apiServer = canReachSite ? .healthy : .failing("it is unreachable")
        if canReachSite {
            let node = sites[site].apiServer.get(Node.self, name: machines[host].name)
            let current = node?.isStale(inBoot: bootID(of: host)) == false ? node : nil
            report.node = current?.isReady == true ? .healthy : .failing("its Node is not Ready")
            report.awaitsPodNetwork = current?.awaitsNetwork ?? false
            report.systemPods = healthOfSystemPod(on: host)
        }
        if machines[host].disk.hasDatastoreMember {
            report.datastoreMember =
                canReachSite && isAvailable(host) && certificatesAreValid(on: host)
                ? .healthy : .failing("it is unreachable")
            report.quorum = canReachSite ? .healthy : .failing("etcd has no quorum")
            report.datastoreMembers = sites[site].etcd.voters == [host] ? 1 : sites[site].etcd.members.count
        }
        return report
    }

    /// Whether another control-plane host reaches the hub; `nil` if none responds.
    private func neighbourReachesHub(of host: Int) -> Bool? {
        let neighbours = sites[machines[host].site].hosts.filter {
            $0 != host && machines[$0].disk.hasDatastoreMember && machines[$0].agentIsUp && !isCutOffAtSite($0)
        }
        return neighbours.isEmpty || isCutOffAtSite(host) ? nil : neighbours.contains { canReach(.hub, to: $0) }
    }

    // MARK: The site's leader

    /// Runs one tick of the election. As in the agent, requests complete within the tick.
    mutating func runElection(_ host: Int, _ agent: Int) {
        guard machines[host].agents == agent, machines[host].agentIsUp else { return }
        guard machines[host].disk.hasDatastoreMember else {
            return endCandidacy(host)
        }
        if machines[host].agent.election == nil {
            let identity = machines[host].name
            machines[host].agent.election = LeaderElection(
                .init(identity: identity, lease: Lease.key(namespace: "kube-system", name: "corbel")))
        }
        elect(host, .tick)
        let wake = machines[host].agent.election?.nextWake ?? now + .seconds(2)
        schedule(.election(host, agent: agent), in: max(.milliseconds(100), wake - now))
    }

    /// Enters a control-plane host's agent into the leader election.
    mutating func becomeCandidate(_ host: Int) {
        guard !machines[host].agent.isCandidate else { return }
        machines[host].agent.isCandidate = true
        schedule(.election(host, agent: machines[host].agents), in: .seconds(6))
    }

    private mutating func endCandidacy(_ host: Int) {
        machines[host].agent.election = nil
        machines[host].agent.isCandidate = false
        stop(.site(host: host))
    }

    /// Releases the lease of a leader that is about to reboot, unless it is the only control-plane host. Returns the
    /// other candidates, whose watches see the release.
    mutating func releaseLease(of host: Int) -> [Int] {
        guard machines[host].agent.election?.isLeading == true else { return [] }
        let others = sites[machines[host].site].hosts.filter { $0 != host && machines[$0].disk.hasDatastoreMember }
        if !others.isEmpty { elect(host, .release) }
        return others
    }

    /// Passes an event to a host's `LeaderElection`, if it has one, and runs the resulting actions.
    mutating func elect(_ host: Int, _ first: LeaderElection.Event) {
        // An election has one request in flight at a time.
        var next: LeaderElection.Event? = first
        while let event = next {
            next = nil
            let draw = rng.fraction()
            let clock = wallClock(of: host)
            guard
                let actions = machines[host].agent.election?.handle(event, now: now, wallClock: clock, random: draw)
            else { return }
            for action in actions {
                switch action {
                case .startLeading(let transitions):
                    log("\(machines[host].name) leads the site, after \(transitions) transitions")
                    start(
                        .site(host: host), configuration.siteReconcilers(LeadershipTerm(transitions: transitions)))
                case .stopLeading(let reason):
                    log("\(machines[host].name) no longer leads the site: \(reason)")
                    stop(.site(host: host))
                case .read, .write: next = respond(to: action, of: host)
                }
            }
        }
    }

    /// Handles a request for the site's Lease.
    private mutating func respond(to request: LeaderElection.Action, of host: Int) -> LeaderElection.Event? {
        guard canReachSite(host), certificatesAreValid(on: host) else {
            return .failed(StatusError(.serviceUnavailable, "no quorum"))
        }
        let site = machines[host].site
        switch request {
        case .startLeading, .stopLeading: return nil
        case .read(let key): return .read(sites[site].apiServer.snapshot[key].map { Lease(json: $0.json) })
        case .write(let mutation):
            do {
                guard let stored = try sites[site].apiServer.perform(mutation, now: now) else {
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
