import ControlLoop
import CorbelAPI
import Distributions
import Revisions

/// The preconditions for disrupting the next host, which keep `maxUnavailable` and etcd's quorum. Each gate returns a
/// wait, or `nil` if it passes.
struct RolloutGates {
    let context: RolloutContext
    let hosts: [HostRollout]

    private var scope: ClusterScope { context.scope }

    /// Returns the wait before `host`, or `nil` if it may proceed.
    func wait(before host: HostRollout) -> Wait? {
        order(of: host) ?? memberRemoval(before: host) ?? downtime(of: host) ?? maxUnavailable(for: host)
            ?? probes(before: host) ?? quorum(of: host) ?? skew(of: host) ?? images(before: host)
            ?? systemPods(before: host)
    }

    /// The control plane goes first, one host at a time, and workers wait until all of it is done.
    ///
    /// Two kinds of control-plane host skip the order of `hosts`. A cordoned host continues, because the order depends
    /// on etcd's leader, which may move during its drain. A reachable but unhealthy host goes first, because the other
    /// gates hold everyone else until it is healthy, and the update may be the only way to repair it.
    private func order(of host: HostRollout) -> Wait? {
        let before = hosts.prefix { $0.host != host.host }
        let isControlPlane = host.machine.role == .controlPlane
        let blocking = hosts.first { other in
            guard other.host != host.host else { return false }
            if isControlPlane { return other.isInFlight }
            return other.machine.role == .controlPlane && other.stage != .done
        }
        let isHealthy = host.node?.isReady == true && host.machine.datastoreMember?.isHealthy != false
        let followsOrder = isControlPlane && !host.isCordoned && isHealthy
        return (blocking ?? (followsOrder ? before.first { $0.stage != .done } : nil)).map { wait(for: $0, by: host) }
    }

    /// Returns the wait of a host that has to yield its turn, or `nil` if it may continue. The caller uncordons a
    /// draining host, or closes the gate of a host that waits for quorum. In each case, the host would otherwise stay
    /// cordoned indefinitely:
    ///
    /// - A neighbour is in maintenance, or unready for another reason than this update, and `maxUnavailable` is used
    ///   up. That may last for weeks, and an unhealthy neighbour may need its own turn to be repaired.
    /// - An earlier neighbour is draining too, and a user has lowered `maxUnavailable`. Only the first host continues.
    /// - For a control-plane host: another one is being removed, and its drain may need this Node; or an unhealthy
    ///   member has put the quorum at risk.
    /// - For a worker: a control-plane host is prepared (it joined later), in maintenance or unreachable. That host
    ///   would wait for the cordoned worker, and the worker for the control plane.
    /// - For a worker: another worker is leaving the pool, and its drain may need this Node.
    func waitToYield(_ host: HostRollout) -> Wait? {
        let hasBlockingNeighbour = neighbours(of: host).contains { other in
            other.maintenance != nil || other.node?.isReady != true && !other.isDisrupted
                || other.isCordoned && other.stage == .prepared && isBefore(other, host)
        }
        if hasBlockingNeighbour, let wait = maxUnavailable(for: host) { return wait }
        guard host.machine.role == .worker else { return memberRemoval(before: host) ?? quorum(of: host) }
        let first = hosts.first { other in
            guard other.machine.role == .controlPlane, other.stage != .done, !other.isDisrupted else { return false }
            return other.stage == .prepared || other.maintenance != nil || other.unreachableWait != nil
        }
        if let first { return wait(for: first, by: host) }
        return leavingWorkers(of: host.machine.pool).isEmpty ? nil : maxUnavailable(for: host)
    }

    private func isBefore(_ one: HostRollout, _ other: HostRollout) -> Bool {
        hosts.first { $0.host == one.host || $0.host == other.host }?.host == one.host
    }

    private func wait(for other: HostRollout, by host: HostRollout) -> Wait {
        Wait(
            .waitingForHost, "\(host.host) is updated after \(other.host), which is \(other.phase.rawValue)",
            on: other.machine.key, since: other.taskStatus?.since,
            unblockedBy: "\(other.host) has finished, its node is ready and its etcd member is healthy")
    }

    /// No control-plane host goes down while another is being removed, because the removal changes etcd's quorum.
    private func memberRemoval(before host: HostRollout) -> Wait? {
        guard host.machine.role == .controlPlane, host.impact.interruptsHosts,
            let leaving = scope.machines.first(where: { $0.isControlPlane && $0.isDeleting })
        else { return nil }
        return Wait(
            .machineDeleting, "\(host.host) is updated once \(leaving.hostName) has left the control plane",
            on: leaving.key,
            since: leaving.deletionTimestamp, unblockedBy: "the deletion of \(leaving.name) ends")
    }

    /// If the control plane cannot spare a host, the approval has to include the downtime.
    private func downtime(of host: HostRollout) -> Wait? {
        let update = context.update
        guard host.machine.role == .controlPlane, !update.approval.allowsDowntime,
            let text = update.plan.downtime ?? unplannedDowntime(of: host)
        else { return nil }
        return Wait(
            .downtimeNotApproved, "the update takes the cluster down: \(text)", on: update.key,
            unblockedBy: remedy(forDowntimeOf: update))
    }

    private static let thirdMember = "a third host joins the control plane"

    private func remedy(forDowntimeOf update: ClusterUpdate) -> String {
        let approval = "the downtime is approved (spec.approval.downtime of the ClusterUpdate)"
        // Downtime that the plan names has to be approved, even if more hosts join meanwhile.
        if update.plan.downtime != nil { return approval }
        // With two members, `quorum(of:)` blocks whatever is approved.
        return DatastoreQuorum(hosts.map(\.machine)).voters.count == 2
            ? Self.thirdMember : approval + ", or more members join"
    }

    /// Returns downtime that the plan could not foresee: the control plane has fewer members than its pool names, or
    /// its only host has a higher impact than planned, such as a repave after a boot loader fallback.
    private func unplannedDowntime(of host: HostRollout) -> String? {
        let wanted = scope.pools.first { $0.role == .controlPlane }?.activeHosts.count ?? 0
        let voters = DatastoreQuorum(hosts.map(\.machine)).voters.count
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

    /// Enforces `maxUnavailable`, whatever made the other hosts unavailable. A host in maintenance counts even while it
    /// is up, because it may be switched off at any moment. A host that runs an earlier update's task counts too,
    /// unless it waits for quorum.
    private func maxUnavailable(for host: HostRollout) -> Wait? {
        let isControlPlane = host.machine.role == .controlPlane
        let leaving = isControlPlane ? [] : leavingWorkers(of: host.machine.pool)
        let unavailable = neighbours(of: host).filter {
            $0.isInFlight || $0.node?.isReady != true || $0.maintenance != nil
                || $0.runsEarlierTask && !waitsForQuorum($0)
        }
        let missing = unavailable.map(\.machine) + leaving
        let allowed = isControlPlane ? 1 : scope.maxUnavailable(of: scope.workerPool(named: host.machine.pool))
        guard let first = missing.first, missing.count >= allowed else { return nil }
        let names =
            unavailable.map { $0.host + ($0.maintenance == nil ? "" : " (in maintenance)") } + leaving.map(\.hostName)
        let end =
            unavailable.first.map { other in
                other.maintenance?.unblockedBy ?? other.unreachableWait?.unblockedBy ?? "\(other.host) comes back"
            } ?? "\(first.hostName) has left the pool"
        return Wait(
            .maxUnavailable,
            "unavailable hosts of the pool \(host.machine.pool): \(names.joined(separator: ", ")); "
                + "at most \(allowed) may be unavailable",
            on: first.key,
            unblockedBy: end + (isControlPlane ? "" : ", or the pool's maxUnavailable is raised"))
    }

    /// Whether the agent waits for quorum, in a task of any update. Such a host must not block others, because it may
    /// be waiting for the unhealthy member that this update is about to repair.
    private func waitsForQuorum(_ host: HostRollout) -> Bool {
        host.machine.currentTaskStatus?.reason == HostTaskStatus.waitingForDatastore
    }

    /// Returns the members of a pool whose Machines are being deleted. Dead hosts do not count, because they would
    /// block the update until their removal ends.
    private func leavingWorkers(of pool: String) -> [HostMachine] {
        scope.workers(ofPool: pool).filter { $0.isDeleting && !$0.hostIsDead }
            .compactMap(scope.hostMachine(of:)).filter(\.hasJoined)
    }

    /// Checks the layers' `readyToProceed` probes, but only before the cordon. The drain itself may make a probe fail
    /// until the host is back.
    private func probes(before host: HostRollout) -> Wait? {
        if host.isCordoned { return nil }
        for layer in scope.revision?.layers ?? [] {
            for probe in layer.readyToProceed where !probe.isSatisfied(by: scope.snapshot[probe.key]) {
                return Wait(
                    .probeFailed, "the layer \(layer.name) is not ready for the next host: \(probe.name)",
                    on: probe.key,
                    unblockedBy: "\(probe.expectation), as the probe \(probe.name) requires")
            }
        }
        return nil
    }

    /// Waits until all hosts have the new Kubernetes images, which they import when they prepare. `kubeadm upgrade`
    /// starts its health check, kube-proxy and CoreDNS on any Node, and there may be no registry. Hosts that cannot
    /// prepare (in maintenance, unreachable or waiting for quorum) are skipped.
    private func images(before host: HostRollout) -> Wait? {
        let version = context.target.kubernetesVersion
        let unprepared = hosts.first { other in
            (other.stage == .pending || other.stage == .preparing)
                && other.machine.running?.kubernetesVersion != version
                && other.maintenance == nil && other.unreachableWait == nil && !waitsForQuorum(other)
        }
        return unprepared.map { other in
            Wait(
                .waitingForImages,
                "\(host.host) is updated once \(other.host) has the container images of Kubernetes \(version)",
                on: other.machine.key, since: other.taskStatus?.since,
                unblockedBy: "\(other.host) is Prepared, or is put into maintenance")
        }
    }

    /// Waits for the system pods on other hosts. The host's own do not count, because its update may repair them. Nor
    /// do those on hosts that are down, in maintenance or being updated, whose number `maxUnavailable(for:)` limits.
    private func systemPods(before host: HostRollout) -> Wait? {
        let unready = context.unreadySystemPods.first { unready in
            guard unready.host != host.host, let other = hosts.first(where: { $0.host == unready.host }) else {
                return false
            }
            return other.runsPods && !other.isDisrupted && other.maintenance == nil
        }
        return unready.map { context.wait(for: $0, so: "\(host.host) is not updated yet") }
    }

    /// A control-plane host goes down only while all other members are healthy and have a quorum without it.
    private func quorum(of host: HostRollout) -> Wait? {
        guard host.machine.role == .controlPlane, host.impact.interruptsHosts else { return nil }
        let quorum = DatastoreQuorum(hosts.map(\.machine))
        // A single member goes down with its host, which is the approved downtime.
        guard quorum.voters.count > 1 else { return nil }
        let survives = quorum.survivesDowntime(of: host.host)
        // An unhealthy member loses no vote by going down, and two unhealthy members would wait for each other.
        if survives, quorum.unhealthyHosts.contains(host.host) { return nil }
        guard let unhealthy = quorum.voters.first(where: { !$0.isHealthy && $0.host != host.host }) else {
            return survives ? nil : quorumWait(host, quorum)
        }
        return Wait(
            .quorumAtRisk, quorum.lossMessage(of: "taking down", host: host.host),
            on: scope.hostMachine(ofHost: unhealthy.host)?.key,
            unblockedBy: "the etcd member of \(unhealthy.host) becomes healthy")
    }

    /// The wait if all other members are healthy and still lack a quorum, which means that there are only two.
    private func quorumWait(_ host: HostRollout, _ quorum: DatastoreQuorum) -> Wait {
        Wait(
            .quorumAtRisk, quorum.lossMessage(of: "taking down", host: host.host), on: host.machine.key,
            unblockedBy: Self.thirdMember)
    }

    /// Enforces Kubernetes' version skew policy between this host's target and what the other hosts run.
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
            .versionSkew, "\(host.host) cannot run Kubernetes \(target) alongside the other hosts: \(problem)",
            on: host.machine.key,
            unblockedBy: "the other hosts run a version that is compatible with \(target)")
    }
}
