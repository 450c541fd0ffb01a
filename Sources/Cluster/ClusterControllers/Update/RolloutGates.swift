import ControlLoop
import CorbelAPI
import Distributions
import Revisions

/// The conditions for disrupting the next host (invariant 4). Each check returns the wait for the first one that does not
/// hold.
struct RolloutGates {
    let context: RolloutContext
    let hosts: [HostRollout]

    private var scope: ClusterScope { context.scope }

    /// Returns the wait before `host`, or `nil` if it may proceed.
    func wait(before host: HostRollout) -> Wait? {
        others(of: host) ?? departure(besides: host) ?? downtime(of: host) ?? disruption(of: host)
            ?? probes(before: host) ?? quorum(of: host) ?? skew(of: host) ?? images(before: host)
            ?? systemPods(before: host)
    }

    /// The control plane goes first, one host at a time. The order decides only which host begins: it depends on
    /// etcd's leader, which may move while a host is drained, and a host that has begun continues. One that answers but
    /// is not ready does not wait for its turn: the others wait until it serves, and perhaps only this update can
    /// repair it.
    private func others(of host: HostRollout) -> Wait? {
        let before = hosts.prefix { $0.host != host.host }
        let isControlPlane = host.machine.role == .controlPlane
        let blocking = hosts.first { other in
            guard other.host != host.host else { return false }
            if isControlPlane { return other.isInFlight }
            return other.machine.role == .controlPlane && other.stage != .done
        }
        let serves = host.node?.isReady == true && EtcdMember(of: host.machine)?.isHealthy != false
        let isHeldByOrder = isControlPlane && !host.isCordoned && serves
        return (blocking ?? (isHeldByOrder ? before.first { $0.stage != .done } : nil)).map { wait(for: $0, by: host) }
    }

    /// Returns the wait of a host that is being drained and has to make way, or `nil` if it may continue.
    ///
    /// Another host may be in maintenance or lost for weeks, in which one that waits for it should not stay cordoned.
    /// If that host is up but not healthy, perhaps only its own turn can repair it. If a user has lowered
    /// `maxUnavailable`, the first of several hosts continues. Control-plane hosts go before workers: one that is lost,
    /// or has joined since, would otherwise wait for the worker to finish, or the worker for it. A worker that has
    /// begun to leave the pool may need this one for its pods, as may a control-plane host, whose member may also be
    /// sick.
    func waitToMakeWay(_ host: HostRollout) -> Wait? {
        let isHeldUp = neighbours(of: host).contains { other in
            other.maintenance != nil || other.node?.isReady != true && !other.isKeptAway
                || other.isCordoned && other.stage == .prepared && isBefore(other, host)
        }
        if isHeldUp, let wait = disruption(of: host) { return wait }
        guard host.machine.role == .worker else { return departure(besides: host) ?? quorum(of: host) }
        let first = hosts.first { other in
            guard other.machine.role == .controlPlane, other.stage != .done, !other.isKeptAway else { return false }
            return other.stage == .prepared || other.maintenance != nil || other.silence != nil
        }
        if let first { return wait(for: first, by: host) }
        return leavingWorkers(of: host.machine.pool).isEmpty ? nil : disruption(of: host)
    }

    private func isBefore(_ one: HostRollout, _ other: HostRollout) -> Bool {
        hosts.first { $0.host == one.host || $0.host == other.host }?.host == one.host
    }

    private func wait(for other: HostRollout, by host: HostRollout) -> Wait {
        Wait(
            "WaitingForHost", "\(host.host) is updated after \(other.host), which is \(other.stage.rawValue)",
            on: other.machine.key, since: other.taskStatus?.since,
            unblockedBy: "\(other.host) has finished, its node is ready and its etcd member is healthy")
    }

    /// A host that leaves the control plane takes its etcd member with it, so no other host may go down meanwhile.
    private func departure(besides host: HostRollout) -> Wait? {
        guard host.machine.role == .controlPlane, host.impact.interruptsHosts,
            let leaving = scope.machines.first(where: { $0.isControlPlane && $0.isDeleting })
        else { return nil }
        return Wait(
            "MachineDeleting", "\(host.host) is updated once \(leaving.hostName) has left the control plane",
            on: leaving.key,
            since: leaving.deletionTimestamp, unblockedBy: "the deletion of \(leaving.name) ends")
    }

    /// A cluster that tolerates no loss needs an approval that names the downtime.
    private func downtime(of host: HostRollout) -> Wait? {
        let update = context.update
        guard host.machine.role == .controlPlane, update.spec["approval", "downtime"]?.boolValue != true,
            let text = update.plan["downtime"]?.stringValue ?? incompleteness(with: host)
        else { return nil }
        return Wait(
            "DowntimeNotApproved", "the update takes the cluster down: \(text)", on: update.key,
            unblockedBy: remedy(forDowntimeOf: update))
    }

    private static let thirdMember = "a third host joins the control plane"

    private func remedy(forDowntimeOf update: ClusterUpdate) -> String {
        let approval = "the downtime is approved (spec.approval.downtime of the ClusterUpdate)"
        // Downtime that the plan names has to be approved, even if more hosts join meanwhile.
        if update.plan["downtime"] != nil { return approval }
        // Of two members, etcd can spare none, whatever is approved.
        return EtcdQuorum(hosts.map(\.machine)).voters.count == 2
            ? Self.thirdMember : approval + ", or more members join"
    }

    /// A control plane that is still growing may have no member to spare, even if the plan could count on one.
    private func incompleteness(with host: HostRollout) -> String? {
        let wanted = scope.pools.first { $0.role == .controlPlane }?.activeHosts.count ?? 0
        let voters = EtcdQuorum(hosts.map(\.machine)).voters.count
        // The plan does not know that a host has fallen back, and gets its system again.
        guard host.impact.interruptsHosts else { return nil }
        if voters == 1, wanted == 1 { return "\(host.host) is the only control-plane host" }
        guard voters < min(wanted, 3) else { return nil }
        return "the control plane has \(voters) of \(wanted) members, and none to spare until the others have joined"
    }

    /// The other hosts of the pool.
    private func neighbours(of host: HostRollout) -> [HostRollout] {
        hosts.filter {
            $0.host != host.host && $0.machine.role == host.machine.role
                && (host.machine.role == .controlPlane || $0.machine.pool == host.machine.pool)
        }
    }

    /// No pool has more unavailable hosts than it allows, whatever the cause. A host in maintenance counts even while
    /// it is up, since it may be switched off at any moment.
    private func disruption(of host: HostRollout) -> Wait? {
        let isControlPlane = host.machine.role == .controlPlane
        let leaving = isControlPlane ? [] : leavingWorkers(of: host.machine.pool)
        let away = neighbours(of: host).filter {
            $0.isInFlight || $0.node?.isReady != true || $0.maintenance != nil
                || $0.finishesEarlierTask && !waitsForEtcd($0)
        }
        let missing = away.map(\.machine) + leaving
        let allowed = isControlPlane ? 1 : scope.workerPool(named: host.machine.pool)?.maxUnavailable ?? 1
        guard let first = missing.first, missing.count >= allowed else { return nil }
        let names = away.map { $0.host + ($0.maintenance == nil ? "" : " (in maintenance)") } + leaving.map(\.hostName)
        let end =
            away.first.map { other in
                other.maintenance?.unblockedBy ?? other.silence?.unblockedBy ?? "\(other.host) comes back"
            } ?? "\(first.hostName) has left the pool"
        return Wait(
            "MaxUnavailable",
            "unavailable hosts of the pool \(host.machine.pool): \(names.joined(separator: ", ")); "
                + "at most \(allowed) may be unavailable",
            on: first.key,
            unblockedBy: end + (isControlPlane ? "" : ", or the pool's maxUnavailable is raised"))
    }

    /// Whether a host waits until etcd can spare it, perhaps for the very host that is to be updated.
    private func waitsForEtcd(_ host: HostRollout) -> Bool {
        host.machine.currentTaskStatus?.reason == HostTaskStatus.waitingForEtcd
    }

    /// Returns the workers of a pool that have begun to leave it. Dead ones do not count: they may never be reset.
    private func leavingWorkers(of pool: String) -> [HostMachine] {
        scope.workers(ofPool: pool).filter { $0.isDeleting && !$0.hostIsDead }
            .compactMap(scope.hostMachine(of:)).filter(\.hasJoined)
    }

    /// Only a host whose drain has not begun waits for the probes. The drain itself may make them fail, and then they
    /// succeed only once the host is back.
    private func probes(before host: HostRollout) -> Wait? {
        if host.isCordoned { return nil }
        for layer in scope.revision?.layers ?? [] {
            for probe in layer.readyToProceed where !probe.agrees(scope.snapshot[probe.key]) {
                return Wait(
                    "ProbeDisagrees", "the layer \(layer.name) is not ready for the next host: \(probe.name)",
                    on: probe.key,
                    unblockedBy: "\(probe.question), as the probe \(probe.name) asks")
            }
        }
        return nil
    }

    /// `kubeadm upgrade` starts pods with the images of the new Kubernetes version on any node: its own check,
    /// kube-proxy and CoreDNS. A host has these images once it is prepared, and there may be no registry to pull from.
    private func images(before host: HostRollout) -> Wait? {
        let version = context.target.kubernetesVersion
        let unprepared = hosts.first { other in
            (other.stage == .pending || other.stage == .preparing)
                && other.machine.running?.kubernetesVersion != version
                && other.maintenance == nil && other.silence == nil && !waitsForEtcd(other)
        }
        return unprepared.map { other in
            Wait(
                "WaitingForImages",
                "\(host.host) is updated once \(other.host) has the container images of Kubernetes \(version)",
                on: other.machine.key, since: other.taskStatus?.since,
                unblockedBy: "\(other.host) is Prepared, or is put into maintenance")
        }
    }

    /// The system pods on all other hosts that run pods are ready. The host's own do not count, since its update may
    /// repair them. Nor do those on hosts that are down, in maintenance or being updated: `disruption(of:)` limits how
    /// many such hosts there are.
    private func systemPods(before host: HostRollout) -> Wait? {
        let unready = context.unreadySystemPods.first { unready in
            guard unready.host != host.host, let other = hosts.first(where: { $0.host == unready.host }) else {
                return false
            }
            return other.runsPods && !other.isKeptAway && other.maintenance == nil
        }
        return unready.map { context.wait(for: $0, so: "\(host.host) is not updated yet") }
    }

    private func quorum(of host: HostRollout) -> Wait? {
        guard host.machine.role == .controlPlane, host.impact.interruptsHosts else { return nil }
        let quorum = EtcdQuorum(hosts.map(\.machine))
        // A single member goes down with its host, which is the approved downtime.
        guard quorum.voters.count > 1 else { return nil }
        let survives = quorum.survivesDowntime(of: host.host)
        // A sick member costs no vote while it is down, and two would wait for each other.
        if survives, quorum.unhealthyHosts.contains(host.host) { return nil }
        guard let sick = quorum.voters.first(where: { !$0.isHealthy && $0.host != host.host }) else {
            return survives ? nil : quorumWait(host, quorum)
        }
        return Wait(
            "QuorumAtRisk", quorum.refusal(of: "taking down", host: host.host),
            on: scope.hostMachine(ofHost: sick.host)?.key,
            unblockedBy: "the etcd member of \(sick.host) becomes healthy")
    }

    /// The other members are healthy, so there are only two: of three or more, etcd could spare one.
    private func quorumWait(_ host: HostRollout, _ quorum: EtcdQuorum) -> Wait {
        Wait(
            "QuorumAtRisk", quorum.refusal(of: "taking down", host: host.host), on: host.machine.key,
            unblockedBy: Self.thirdMember)
    }

    private func skew(of host: HostRollout) -> Wait? {
        let target = context.target.kubernetesVersion
        let others = hosts.filter { $0.host != host.host }
        let servers = others.filter { $0.machine.role == .controlPlane }.compactMap {
            $0.machine.running?.kubernetesVersion
        }
        let problems: [FieldError]
        if host.machine.role == .controlPlane {
            let kubelets = others.filter { $0.machine.role == .worker }.compactMap {
                $0.machine.running?.kubernetesVersion
            }
            problems =
                VersionSkew.check(apiServers: servers + [target])
                + kubelets.flatMap { VersionSkew.check(kubelet: $0, apiServer: target) }
        } else {
            problems = servers.flatMap { VersionSkew.check(kubelet: target, apiServer: $0) }
        }
        guard let problem = problems.first else { return nil }
        return Wait(
            "VersionSkew", "\(host.host) cannot run Kubernetes \(target) alongside the other hosts: \(problem)",
            on: host.machine.key,
            unblockedBy: "the other hosts run a version that is compatible with \(target)")
    }
}
