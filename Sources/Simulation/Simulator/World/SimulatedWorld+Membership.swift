import ControlLoop
import CorbelAPI
import HostStateMachine

/// Hosts that join and leave their site's cluster.
///
/// As with kubeadm, a new etcd member is a learner until it has caught up. A reset removes the host's own member if
/// etcd is available.
extension SimulatedWorld {
    /// Whether the host joins etcd. A real host reads this from its bootstrap Secret, so no API server has to be
    /// reachable.
    private func joinsEtcd(_ host: Int) -> Bool {
        let servers = [APIServerID.site(machines[host].site), .hub]
        let object = servers.lazy.compactMap { self[$0].snapshot[machines[host].key] }.first
        return object.map { HostMachine(json: $0.json).role == .controlPlane } ?? false
    }

    /// Returns why the host cannot join now.
    func joinBlocker(of host: Int) -> HostFailure? {
        if initialisesCluster(host) { return nil }
        guard canReachSite(host) else { return HostFailure(.unavailable, "the site's API server is unreachable") }
        guard joinsEtcd(host) else { return nil }
        return sites[machines[host].site].etcd.joinError(of: host, where: memberIsAlive).map { message in
            HostFailure(.commandFailed, "etcd: \(message)")
        }
    }

    /// Returns why the host cannot be reset now. After a failed join, its etcd member has to leave first. A `Reset`
    /// task is never blocked.
    func resetBlocker(of host: Int) -> HostFailure? {
        let agent = machines[host].agent
        // After a restart, only the journal may know of the task.
        let isLeaving = agent.seen?.task?.type == .reset || agent.stateMachine.record.current?.task.type == .reset
        let etcd = sites[machines[host].site].etcd
        guard machines[host].disk.hasDatastoreMember, etcd.members.contains(where: { $0 != host }), !isLeaving else {
            return nil
        }
        let mayLeave = canReachSite(host) && etcd.releases(host, where: memberIsAlive)
        return mayLeave ? nil : HostFailure(.cancelled, "etcd does not let the host's member leave")
    }

    mutating func becomeMember(_ host: Int) {
        observe(.joins(host: host))
        let site = machines[host].site
        // A host that initialises its cluster creates an etcd of its own. The previous one may still have members that
        // are lost.
        if initialisesCluster(host), !sites[site].etcd.members.isEmpty, !machines[host].disk.hasDatastoreMember {
            discardEtcd(of: site)
        }
        machines[host].disk.isMember = true
        machines[host].disk.siteIncarnation = sites[site].incarnation
        machines[host].availableFrom = now
        log("\(machines[host].name) has joined")
        let name = machines[host].name
        if clusterAtHub(site).pools.contains(where: { $0.spares.contains(name) }) {
            coverage.record("spare joined", during: phase(of: site))
        }
        issueCertificates(of: host)
        guard joinsEtcd(host) else { return }
        machines[host].disk.hasDatastoreMember = true
        sites[site].etcd.promote(host)
        becomeCandidate(host)
    }

    /// Applies what a join that fails halfway or is interrupted leaves behind.
    mutating func leaveLearnerBehind(_ host: Int) {
        let site = machines[host].site
        let etcd = sites[site].etcd
        guard joinsEtcd(host), !initialisesCluster(host), canReachSite(host), !etcd.members.contains(host),
            etcd.joinError(of: host, where: memberIsAlive) == nil
        else { return }
        log("\(machines[host].name) remains a learner in etcd")
        coverage.record("learner left in etcd", during: phase(of: site))
        machines[host].disk.hasDatastoreMember = true
        sites[site].etcd.addLearner(host)
    }

    mutating func handOverVote(of host: Int) {
        let site = machines[host].site
        var etcd = sites[site].etcd
        etcd.handOver(from: host, where: memberIsAlive)
        if etcd.leader != sites[site].etcd.leader { log("\(machines[host].name) hands over the only vote") }
        sites[site].etcd = etcd
    }

    mutating func leaveCluster(_ host: Int) {
        let site = machines[host].site
        observe(.resets(host: host))
        log("\(machines[host].name) is reset")
        if canReachSite(host) {
            handOverVote(of: host)
            sites[site].etcd.remove(host)
        }
        machines[host].disk.wipeKubernetes()
        machines[host].networkedBoot = nil
        machines[host].availableFrom = nil
        machines[host].downSince = nil
        stop(.site(host: host))
        discardEtcdWithoutMembers(of: site)
    }

    /// Discards a site's etcd if no machine with its data is left.
    mutating func discardEtcdWithoutMembers(of site: Int) {
        let members = sites[site].etcd.members
        let isLeft = members.contains { machines[$0].disk.hasDatastoreMember && !machines[$0].isLost }
        // The last member may go before anything was stored.
        guard !isLeft, !members.isEmpty || sites[site].apiServer.revision > 0 else { return }
        discardEtcd(of: site)
    }

    /// Discards a site's etcd, and with it all objects of its API server.
    private mutating func discardEtcd(of site: Int) {
        log("the etcd cluster of \(sites[site].cluster) is gone")
        for host in sites[site].hosts { stop(.site(host: host)) }
        sites[site].loseEtcd()
    }
}
