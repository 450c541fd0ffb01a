import ControlLoop
import CorbelAPI
import HostStateMachine

/// Hosts that join their site's cluster, and leave it.
///
/// As with kubeadm, a new etcd member is a learner without a vote, and votes once it has caught up. A reset removes the
/// host's own member if etcd answers.
extension SimulatedWorld {
    /// Whether the host joins etcd. Its bootstrap Secret says so, which the host has whether or not a plane answers
    /// now.
    private func joinsEtcd(_ host: Int) -> Bool {
        let planes = [PlaneID.site(machines[host].site), .hub]
        let told = planes.lazy.compactMap { self[$0].snapshot[machines[host].key] }.first
        return told.map { HostMachine(json: $0.json).role == .controlPlane } ?? false
    }

    /// Returns why the host cannot join now.
    func obstacleToMembership(of host: Int) -> HostFailure? {
        if isFirst(host) { return nil }
        guard siteAnswers(host) else { return HostFailure(.unavailable, "the site's API server does not answer") }
        guard joinsEtcd(host) else { return nil }
        return sites[machines[host].site].etcd.refusal(of: host, where: memberIsAlive).map { refusal in
            HostFailure(.commandFailed, "etcd: \(refusal)")
        }
    }

    /// Returns why the host cannot be reset now. After a join that failed, its etcd member has to leave first. A host
    /// that was told to leave its cluster waits for nothing.
    func obstacleToReset(of host: Int) -> HostFailure? {
        let agent = machines[host].agent
        // After a restart, only the journal may know of the task.
        let isLeaving = agent.seen?.task?.type == .reset || agent.plan.record.current?.task.type == .reset
        let etcd = sites[machines[host].site].etcd
        guard machines[host].disk.hasEtcdMember, etcd.members.contains(where: { $0 != host }), !isLeaving else {
            return nil
        }
        let mayLeave = siteAnswers(host) && etcd.releases(host, where: memberIsAlive)
        return mayLeave ? nil : HostFailure(.cancelled, "etcd does not let the host's member leave")
    }

    mutating func becomeMember(_ host: Int) {
        observe(.joins(host: host))
        let site = machines[host].site
        // A host that initialises its cluster creates an etcd of its own. The previous one may still have members that
        // are lost.
        if isFirst(host), !sites[site].etcd.members.isEmpty, !machines[host].disk.hasEtcdMember { endEtcd(of: site) }
        machines[host].disk.isMember = true
        machines[host].disk.life = sites[site].lives
        machines[host].servesFrom = now
        tell("\(machines[host].name) has joined")
        let name = machines[host].name
        if clusterAtHub(site).pools.contains(where: { $0.spares.contains(name) }) {
            coverage.note("spare joined", during: phase(of: site))
        }
        makeCertificates(of: host)
        guard joinsEtcd(host) else { return }
        machines[host].disk.hasEtcdMember = true
        sites[site].etcd.promote(host)
        becomeCandidate(host)
    }

    /// Applies what a join that fails halfway or is interrupted leaves behind.
    mutating func leaveLearnerBehind(_ host: Int) {
        let site = machines[host].site
        let etcd = sites[site].etcd
        guard joinsEtcd(host), !isFirst(host), siteAnswers(host), !etcd.members.contains(host),
            etcd.refusal(of: host, where: memberIsAlive) == nil
        else { return }
        tell("\(machines[host].name) remains a learner in etcd")
        coverage.note("learner left in etcd", during: phase(of: site))
        machines[host].disk.hasEtcdMember = true
        sites[site].etcd.addLearner(host)
    }

    mutating func leaveCluster(_ host: Int) {
        let site = machines[host].site
        observe(.resets(host: host))
        tell("\(machines[host].name) is reset")
        if siteAnswers(host) { sites[site].etcd.remove(host) }
        machines[host].disk.wipeKubernetes()
        machines[host].networkedBoot = nil
        machines[host].servesFrom = nil
        machines[host].downSince = nil
        stop(.site(host: host))
        endEtcdWithoutMembers(of: site)
    }

    /// Ends a site's etcd if no machine is left that has its data.
    mutating func endEtcdWithoutMembers(of site: Int) {
        let members = sites[site].etcd.members
        let isLeft = members.contains { machines[$0].disk.hasEtcdMember && !machines[$0].isLost }
        // The last member may go before anything was stored.
        guard !isLeft, !members.isEmpty || sites[site].plane.revision > 0 else { return }
        endEtcd(of: site)
    }

    /// Ends a site's etcd, and with it everything that its API server has.
    private mutating func endEtcd(of site: Int) {
        tell("the etcd cluster of \(sites[site].cluster) is gone")
        for host in sites[site].hosts { stop(.site(host: host)) }
        sites[site].loseEtcd()
    }
}
