import ControlLoop
import CorbelAPI
import Disruption
import Distributions
import Revisions

/// The preconditions for disrupting a host in an update: its own, and the ``DisruptionGates`` of every request.
///
/// The verdict says whether it is the host's turn, and whether its pool can spare it. The remaining gates check that
/// the cluster is ready. They never make a host yield, because its own drain may be what they wait for.
struct RolloutGates {
    let context: RolloutContext
    let hosts: [HostRollout]

    private var scope: ClusterScope { context.scope }

    func verdict(on host: HostRollout) -> Verdict {
        if context.needsRepair(host) { return order(of: host) }
        return order(of: host).and(approval(for: host)).and(budget(for: host))
    }

    /// Returns the wait before `host`, or `nil` if it may proceed.
    func wait(before host: HostRollout) -> Wait? {
        if context.needsRepair(host) { return order(of: host).wait }
        if let wait = order(of: host).wait ?? approval(for: host).wait { return wait }
        let shared = context.disruption(of: host).gates
        if let wait = shared.request.isActive ? shared.verdict.wait : shared.wait { return wait }
        if let wait = turn(of: host) ?? context.missingContent ?? skew(of: host) { return wait }
        return images(before: host) ?? content ?? systemPods(before: host)
    }

    /// The control plane goes first, one host at a time, and workers wait until all of it is done.
    ///
    /// A control-plane host that has started continues. An unhealthy one goes first, because it blocks all others, and
    /// the update may be the only way to repair it.
    private func order(of host: HostRollout) -> Verdict {
        let controlPlane = hosts.filter { $0.machine.role == .controlPlane }
        var ahead = controlPlane.filter { $0.stage != .done }
        if host.machine.role == .controlPlane {
            let isHealthy = host.node?.isReady == true && host.machine.datastoreMember?.isHealthy != false
            let earlier = host.stage == .prepared && isHealthy ? Array(ahead.prefix { $0.host != host.host }) : []
            ahead = controlPlane.filter { $0.host != host.host && ($0.isDisrupted || $0.stage == .settling) } + earlier
        }
        guard let first = ahead.first else { return .allowed }
        let wait = Wait(
            .waitingForHost, "\(host.host) is updated after \(first.host), which is \(first.phase.rawValue)",
            on: first.machine.key, since: first.taskStatus?.since,
            unblockedBy: "\(first.host) has finished, its node is ready and its etcd member is healthy")
        return ahead.allSatisfy(\.isDisrupted) ? .deferred(wait) : .blocked(wait)
    }

    /// A worker waits for an earlier one of its pool that is still preparing, unless that one could not go down anyway.
    private func turn(of host: HostRollout) -> Wait? {
        guard host.machine.role == .worker, host.stage == .prepared, host.node?.isReady == true else { return nil }
        let earlier = host.predecessors(among: hosts).first { other in
            other.stage == .preparing && other.absence == nil && budget(for: other).wait == nil
        }
        return earlier.map {
            Wait(
                .waitingForHost, "\(host.host) is updated after \($0.host), which is \($0.phase.rawValue)",
                on: $0.machine.key, since: $0.taskStatus?.since, unblockedBy: "\($0.host) has started")
        }
    }

    /// Downtime that the plan names has to be approved, even if more hosts have joined since.
    private func approval(for host: HostRollout) -> Verdict {
        let update = context.update
        guard host.machine.role == .controlPlane, !update.approval.allowsDowntime, let cause = update.plan.downtime
        else { return .allowed }
        return .blocked(.downtime(cause, on: update.key))
    }

    private func budget(for host: HostRollout) -> Verdict { context.disruption(of: host).gates.verdict }

    /// Waits until all hosts have the new Kubernetes images, which they import when they prepare. `kubeadm upgrade`
    /// starts its health check, kube-proxy and CoreDNS on any Node, and there may be no registry. Hosts that cannot
    /// prepare (in maintenance, unreachable or waiting for quorum) are skipped.
    private func images(before host: HostRollout) -> Wait? {
        let version = context.target.kubernetesVersion
        let unprepared = hosts.first { other in
            (other.phase == .pending || other.phase == .preparing)
                && other.machine.running?.kubernetesVersion != version
                && other.absence == nil && !other.machine.awaitsQuorum
        }
        return unprepared.map { other in
            Wait(
                .waitingForImages,
                "\(host.host) is updated once \(other.host) has the container images of Kubernetes \(version)",
                on: other.machine.key, since: other.taskStatus?.since,
                unblockedBy: "\(other.host) is Prepared, or is put into maintenance")
        }
    }

    /// The wait until the target's layers and container images are at the site, from where on the update needs no hub.
    /// Each control-plane host keeps a copy, since any of them may be down when it is needed.
    var content: Wait? {
        let target = context.target.name
        for host in hosts where host.machine.role == .controlPlane && host.absence == nil {
            guard let content = host.machine.content, !content.revisions.contains(target) else { continue }
            return Wait(
                .waitingForImages,
                "\(host.host) does not have the layers and container images of \(target) yet"
                    + (content.message.map { ": \($0)" } ?? ""),
                on: host.machine.key, unblockedBy: "\(host.host) has fetched them, or is put into maintenance")
        }
        return nil
    }

    /// Waits for the system pods on other hosts. The host's own do not count, because its update may repair them. Nor
    /// do those on hosts that are down, in maintenance or being updated, whose number the budget limits.
    private func systemPods(before host: HostRollout) -> Wait? {
        unreadySystemPod(except: host).map { context.wait(for: $0, so: "\(host.host) is not updated yet") }
    }

    /// No host waits for what the last one has broken, and CoreDNS is upgraded with the last control-plane host.
    var systemPodBlockingCompletion: UnreadySystemPod? {
        let isCurrent = scope.edgeCluster?.currentRevision == context.target.name
        return context.update.plan.impact.touchesHosts && !isCurrent ? unreadySystemPod(except: nil) : nil
    }

    private func unreadySystemPod(except host: HostRollout?) -> UnreadySystemPod? {
        context.unreadySystemPods.first { unready in
            guard unready.host != host?.host, let other = hosts.first(where: { $0.host == unready.host }) else {
                return false
            }
            // A Node that lacks only its pod network is not Ready, but has pods.
            let runsPods = other.node.map { $0.isReady || $0.awaitsNetwork } ?? false
            return runsPods && !other.isDisrupted && other.absence == nil
        }
    }

    /// Enforces Kubernetes' version skew policy between this host's target and what the other hosts run.
    private func skew(of host: HostRollout) -> Wait? {
        let target = context.target.kubernetesVersion
        let others = hosts.filter { $0.host != host.host }
        let servers = others.filter { $0.machine.role == .controlPlane }.compactMap {
            $0.machine.running?.kubernetesVersion
        }
        let problems: [FieldError]
        if host.machine.role == .controlPlane, host.host != context.scope.controlPlanePool?.witness {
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
