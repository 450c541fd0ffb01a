public import ControlLoop
public import CorbelAPI

/// Reconciles the machines of a worker pool. Hosts join in parallel; they leave as `maxUnavailable` permits.
public struct MachineSetReconciler: Reconciler {
    public static let finalizer = "machineset.corbel.dev"

    public let name = "machine-set"
    public var primary: GroupKind { MachineSet.groupKind }

    public init() {}

    public var watches: [WatchedKind] {
        let own = [
            Cluster.groupKind, EdgeCluster.groupKind, ClusterRevision.groupKind,
        ].map { Watching.cluster(of: $0, wakes: MachineSet.groupKind) }
        return own + [
            Watching.cluster(of: Machine.groupKind, Watching.machineReadiness, wakes: MachineSet.groupKind),
            Watching.cluster(of: MachineDeployment.groupKind, .spec, wakes: MachineSet.groupKind),
            Watching.updatePhase(wakes: MachineSet.groupKind),
            Watching.cluster(of: HostMachine.self, wakes: MachineSet.groupKind) {
                [$0.hasJoined, $0.canTakeUpdateTask]
            },
            Watching.everything(of: Node.groupKind, Watching.nodeReadiness, wakes: MachineSet.groupKind),
        ]
    }

    public func reconcile(_ key: ObjectKey, in snapshot: Snapshot, now: Timestamp) -> Outcome {
        guard let set: MachineSet = snapshot.get(MachineSet.self, namespace: key.namespace, name: key.name) else {
            return .done
        }
        let scope = ClusterScope(snapshot, of: set)
        guard !scope.isPaused(set) else { return .done }
        let machines = scope.workers(ofPool: set.label(WellKnown.poolName))
        var decision = Decision()
        if set.isDeleting {
            delete(set, machines, scope, now, &decision)
            return decision.outcome
        }
        if let pool = scope.pool(of: set) {
            scale(set, pool, machines, scope, now, &decision)
            PoolMembership(pool, owner: set, in: scope).removeResolvedReplacements(from: set, &decision)
        }
        var status = set
        status.replicaStatus.setCounts(of: machines)
        status.observedGeneration = set.generation
        decision.updateStatus(status, from: set)
        return decision.outcome
    }

    /// Deletes all Machines at once if the whole cluster is being deleted, otherwise like any other scale-down.
    private func delete(
        _ set: MachineSet, _ machines: [Machine], _ scope: ClusterScope, _ now: Timestamp, _ decision: inout Decision
    ) {
        guard let first = machines.first else { return decision.removeFinalizer(Self.finalizer, from: set) }
        if scope.cluster?.isDeleting == true {
            for machine in machines { decision.delete(machine) }
        } else if scaleDownIfBlocked(set, leaving: machines, from: machines, scope, now, &decision) {
            return
        } else {
            let maxUnavailable = scope.maxUnavailable(of: scope.pool(of: set))
            scaleDown(machines, from: machines, maxUnavailable: maxUnavailable, scope, now, &decision)
        }
        decision.wait(
            Wait(
                .deletingMachines, "machines of \(set.name) that are left: \(machines.count)", on: first.key,
                since: set.deletionTimestamp, unblockedBy: "their hosts are reset"))
    }

    private func scale(
        _ set: MachineSet, _ pool: HostPool, _ machines: [Machine], _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        let membership = PoolMembership(pool, owner: set, in: scope)
        let wanted = Set(membership.hosts)
        let missing = membership.hosts.filter(scope.isFree)
        let leaving = machines.filter { !wanted.contains($0.hostName) }
        if replaceFailed(set, membership, machines, scope, &decision) { return }
        guard !missing.isEmpty || !leaving.isEmpty, let revision = scope.revision else { return }
        let creation = MachineCreation(scope: scope, pool: pool, revision: revision)
        let isBlocked = scaleDownIfBlocked(set, leaving: leaving, from: machines, scope, now, &decision)
        // A spare joins even during an update: the failed host's pods may have nowhere else to run, so that their
        // PodDisruptionBudgets would block every drain.
        let joining = isBlocked ? missing.filter { scope.acceptsWorkers && membership.isReplacement($0) } : missing
        for host in joining { decision.create(creation.machine(for: host, mode: .join, owner: set)) }
        if isBlocked { return }
        let kept = retainedHosts(in: membership, machines, scope, &decision)
        let free = leaving.filter { !kept.contains($0.hostName) }
        scaleDown(free, from: machines, maxUnavailable: pool.maxUnavailable, scope, now, &decision)
    }

    /// Returns the surplus hosts that stay because a desired host is unavailable, and adds a wait for each.
    ///
    /// A host that the pool still names (it was scaled down, or is a spare) covers any unavailable host, so that a
    /// scale-down never removes the only hosts that work. A host that a user has removed from the pool covers only
    /// unavailable hosts beyond `maxUnavailable`, so that replacing all hosts at once does not empty the pool.
    private func retainedHosts(
        in membership: PoolMembership, _ machines: [Machine], _ scope: ClusterScope, _ decision: inout Decision
    ) -> [String] {
        let available = machines.filter { !$0.isDeleting && MachineView($0, in: scope).isAvailable }.map(\.hostName)
        let wanted = membership.hosts
        let surplus = Set(available).subtracting(wanted)
        let named = (membership.pool.hosts + membership.pool.spares).filter(surplus.contains)
        // A host that another pool wants never stays: two hosts that swap pools would wait for each other forever.
        let neededElsewhere = Set(scope.acceptedPools.flatMap(\.hosts))
        let removed = available.filter { surplus.contains($0) && !named.contains($0) && !neededElsewhere.contains($0) }
        let unavailable = wanted.filter { !available.contains($0) }
        let pairs =
            Array(zip(named, unavailable))
            + zip(removed, unavailable.dropFirst(max(named.count, membership.pool.maxUnavailable)))
        let scaled = wanted.count < membership.pool.hosts.count ? ", which is scaled to \(wanted.count)," : ""
        for (host, unavailable) in pairs {
            decision.wait(
                Wait(
                    .waitingForSuccessor,
                    "\(host) stays in the pool \(membership.pool.name)\(scaled) until \(unavailable) is available",
                    on: scope.machine(ofHost: host)?.key,
                    unblockedBy: "\(unavailable) is available, or the pool no longer names it"))
        }
        return pairs.map(\.0)
    }

    /// Returns whether `membershipBlocker` keeps hosts from joining and leaving. If it does, adds its wait, and still
    /// deletes the Machines that the blocking update would otherwise wait for forever: one whose host the control plane
    /// needs, those of unavailable hosts, and those of hosts in maintenance.
    private func scaleDownIfBlocked(
        _ set: MachineSet, leaving: [Machine], from machines: [Machine], _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) -> Bool {
        guard let wait = membershipBlocker(scope) else { return false }
        if let needed = leaving.first(where: { isNeededByControlPlane($0, from: machines, scope) }) {
            decision.delete(needed)
        }
        if scope.hasWorkloadAPI {
            deleteUnavailable(duringUpdate: leaving, scope, now, &decision)
            let inMaintenance = leaving.map { MachineView($0, in: scope) }.filter {
                $0.isInMaintenance && $0.isAvailable
            }
            let maxUnavailable = scope.maxUnavailable(of: scope.pool(of: set))
            scaleDown(
                inMaintenance.map(\.machine), from: machines, maxUnavailable: maxUnavailable, scope, now, &decision)
        }
        decision.wait(wait)
        return true
    }

    /// Deletes the Machines of leaving hosts that have not joined or are unavailable, because the update waits for them
    /// and they would wait for the update.
    ///
    /// A host that is past its task's gate gets `returnTimeout` instead of the usual grace period: it may still roll
    /// back, and deleting its Machine would let the update disrupt a second host meanwhile. An aborted update disrupts
    /// no further host, so the usual grace period applies.
    private func deleteUnavailable(
        duringUpdate leaving: [Machine], _ scope: ClusterScope, _ now: Timestamp, _ decision: inout Decision
    ) {
        let isAborted = scope.activeUpdate?.isAborted == true
        for view in leaving.map({ MachineView($0, in: scope) }) {
            let isPastGate = view.hasJoined && view.hostMachine?.canTakeUpdateTask == false
            if !isPastGate || isAborted {
                deleteIfUnavailable(view, now, &decision)
            } else if view.node?.isReady != true {
                deleteIfUnavailable(view, within: scope.returnTimeout, now, &decision)
            }
        }
    }

    /// Deletes the Machine of an unavailable host once its grace period is over. It does not count against
    /// `maxUnavailable`, because the pool has already lost the host.
    private func deleteIfUnavailable(
        _ view: MachineView, within limit: Duration = HealthThresholds.unreachableAfter, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        guard let remaining = view.gracePeriod(of: limit, now: now) else { return }
        if remaining == .zero { return decision.delete(view.machine) }
        decision.requeue(after: remaining)
        decision.wait(
            Wait(
                .nodeNotReady, "\(view.host) is leaving the cluster, and its node is not ready", on: view.node?.key,
                since: view.node?.condition(.ready)?.lastTransitionTime,
                unblockedBy:
                    "the node becomes ready, or has not been ready for \(limit.goNotation)"))
    }

    /// Deletes the Machines of unavailable hosts, and as many others as `maxUnavailable` permits. Machines with Cluster
    /// API's `delete-machine` annotation go first.
    private func scaleDown(
        _ leaving: [Machine], from machines: [Machine], maxUnavailable: Int, _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        let candidates = leaving.filter { !$0.isDeleting }.sorted { left, right in
            let (one, other) = (
                left.annotation(WellKnown.deleteMachine) != nil, right.annotation(WellKnown.deleteMachine) != nil
            )
            return one == other ? left.name < right.name : one
        }.map { MachineView($0, in: scope) }
        for view in candidates { deleteIfUnavailable(view, now, &decision) }
        let pool = machines.map { MachineView($0, in: scope) }
        for view in candidates where view.isAvailable {
            // A host that has not joined yet does not count: it ran no pods, and may stay off for weeks.
            let missing = pool.filter {
                $0.machine.isDeleting || decision.hasWritten($0.machine) || $0.hasJoined && !$0.isAvailable
            }
            if missing.count < maxUnavailable {
                decision.delete(view.machine)
                continue
            }
            // Machines that are being deleted report their own waits.
            let unavailable = missing.first { !$0.machine.isDeleting && !decision.hasWritten($0.machine) }
            if let unavailable { decision.wait(wait(of: view, for: unavailable, maxUnavailable: maxUnavailable)) }
            return
        }
    }

    private func wait(of leaving: MachineView, for unavailable: MachineView, maxUnavailable: Int) -> Wait {
        Wait(
            .maxUnavailable,
            "\(leaving.host) stays in the pool \(leaving.machine.pool) until \(unavailable.host) comes back: "
                + "at most \(maxUnavailable) of its hosts may be unavailable",
            on: unavailable.hostMachine?.key,
            unblockedBy: "\(unavailable.host) comes back or leaves the pool too, or the pool's maxUnavailable is raised"
        )
    }

    /// Replaces a failed host with a spare, and returns whether it did. Only one per pass, because each replacement
    /// writes the MachineSet's annotation.
    private func replaceFailed(
        _ set: MachineSet, _ membership: PoolMembership, _ machines: [Machine], _ scope: ClusterScope,
        _ decision: inout Decision
    ) -> Bool {
        let wanted = Set(membership.hosts)
        let failed = machines.first {
            MachineView($0, in: scope).awaitsReplacement && wanted.contains($0.hostName) && !$0.isDeleting
        }
        guard let failed else { return false }
        guard let spare = membership.freeSpare(for: failed.hostName, in: scope) else {
            decision.wait(
                Wait(
                    .noSpare,
                    "\(failed.hostName) has failed, and the pool \(membership.pool.name) has no free spare",
                    on: failed.key, unblockedBy: "the host comes back, or the pool names another spare"))
            return false
        }
        HostReplacement(machine: failed, spare: spare, membership: membership).decide(for: set, &decision)
        return true
    }

    /// Whether a worker has to leave during an update, to join a control plane of fewer than three members. The update
    /// waits for that member, so waiting for the update would deadlock. The rest of the pool must be available, so that
    /// the pool loses only one host.
    private func isNeededByControlPlane(_ machine: Machine, from pool: [Machine], _ scope: ClusterScope) -> Bool {
        guard !scope.awaitsPivot, let controlPlane = scope.pools.first(where: { $0.role == .controlPlane }),
            controlPlane.activeHosts.contains(machine.hostName)
        else { return false }
        let members = scope.machines.filter { $0.isControlPlane && MachineView($0, in: scope).hasStartedJoining }
        return members.count < min(3, controlPlane.activeHosts.count)
            && pool.map { MachineView($0, in: scope) }.allSatisfy { view in
                // A Node that the update has cordoned is still Ready, but about to go down.
                let isCordoned = view.host != machine.hostName && view.node?.annotation(Annotation.cordonedBy) != nil
                return !view.machine.isDeleting && (view.isAvailable && !isCordoned || !view.hasJoined)
            }
    }

    /// Returns what keeps workers from joining and leaving: a missing control plane, or an update that changes hosts.
    private func membershipBlocker(_ scope: ClusterScope) -> Wait? {
        guard scope.acceptsWorkers else {
            return Wait(
                .waitingForControlPlane, "workers join after the pivot",
                on: scope.edgeCluster?.key,
                unblockedBy: "the control plane is initialized and the pivot commits")
        }
        return scope.updateOfHosts?.membershipWait
    }
}
