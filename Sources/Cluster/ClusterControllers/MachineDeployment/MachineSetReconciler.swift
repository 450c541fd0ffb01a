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
            Watching.cluster(of: MachineDeployment.groupKind, .intent, wakes: MachineSet.groupKind),
            Watching.progress(ofUpdatesThatWake: MachineSet.groupKind),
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
            adjust(set, pool, machines, scope, now, &decision)
            PoolMembership(pool, owner: set, in: scope).removeResolvedReplacements(from: set, &decision)
        }
        var status = set
        ReplicaCounts(machines).write(into: &status)
        status.observedGeneration = set.generation
        decision.updateStatus(status, from: set)
        return decision.outcome
    }

    /// Deletes all machines at once if the whole cluster is being deleted, otherwise within the limits for single
    /// hosts.
    private func delete(
        _ set: MachineSet, _ machines: [Machine], _ scope: ClusterScope, _ now: Timestamp, _ decision: inout Decision
    ) {
        guard let first = machines.first else { return decision.removeFinalizer(Self.finalizer, from: set) }
        if scope.cluster?.isDeleting == true {
            for machine in machines { decision.delete(machine) }
        } else if rests(set, leaving: machines, from: machines, scope, now, &decision) {
            return
        } else {
            let maxUnavailable = scope.pool(of: set)?.maxUnavailable ?? 1
            letGo(of: machines, from: machines, maxUnavailable: maxUnavailable, scope, now, &decision)
        }
        decision.wait(
            Wait(
                "DeletingMachines", "machines of \(set.name) that are left: \(machines.count)", on: first.key,
                since: set.deletionTimestamp, unblockedBy: "their hosts are reset"))
    }

    private func adjust(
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
        let rests = rests(set, leaving: leaving, from: machines, scope, now, &decision)
        // The update may need a host in place of one that has failed, because its pods have nowhere else to run.
        let isStarted = scope.plane == .site && scope.cluster?.controlPlaneInitialized == true
        let joining = rests ? missing.filter { isStarted && membership.isReplacement($0) } : missing
        for host in joining { decision.create(creation.machine(for: host, mode: .join, owner: set)) }
        if rests { return }
        let kept = substitutes(in: membership, machines, scope, &decision)
        let free = leaving.filter { !kept.contains($0.hostName) }
        letGo(of: free, from: machines, maxUnavailable: pool.maxUnavailable, scope, now, &decision)
    }

    /// Returns the hosts that are to leave a pool, but serve in place of others which it needs. Those that users have
    /// removed from it stay only as long as more than `maxUnavailable` hosts would be missing without them.
    private func substitutes(
        in membership: PoolMembership, _ machines: [Machine], _ scope: ClusterScope, _ decision: inout Decision
    ) -> [String] {
        let serving = machines.filter { !$0.isDeleting && MachineView($0, in: scope).serves }.map(\.hostName)
        let wanted = membership.hosts
        let surplus = Set(serving).subtracting(wanted)
        let named = (membership.pool.hosts + membership.pool.spares).filter(surplus.contains)
        // Those that another pool needs would wait for each other if two of them changed places.
        let needed = Set(scope.acceptedPools.flatMap(\.hosts))
        let removed = serving.filter { surplus.contains($0) && !named.contains($0) && !needed.contains($0) }
        let absent = wanted.filter { !serving.contains($0) }
        let pairs =
            Array(zip(named, absent))
            + zip(removed, absent.dropFirst(max(named.count, membership.pool.maxUnavailable)))
        let scale = wanted.count < membership.pool.hosts.count ? ", which is scaled to \(wanted.count)," : ""
        for (host, absent) in pairs {
            decision.wait(
                Wait(
                    "WaitingForSuccessor",
                    "\(host) stays in the pool \(membership.pool.name)\(scale) until \(absent) serves",
                    on: scope.machine(ofHost: host)?.key,
                    unblockedBy: "\(absent) serves, or the pool no longer names it"))
        }
        return pairs.map(\.0)
    }

    /// Returns whether the pool's hosts may neither join nor leave for now. Exceptions are one host that the control
    /// plane needs, and hosts that the update would wait for: those that are absent or in maintenance.
    private func rests(
        _ set: MachineSet, leaving: [Machine], from machines: [Machine], _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) -> Bool {
        guard let wait = preflight(set, scope) else { return false }
        if let needed = leaving.first(where: { isNeededByControlPlane($0, from: machines, scope) }) {
            decision.delete(needed)
        }
        if scope.plane == .site {
            letGo(ofAbsent: leaving, scope, now, &decision)
            let maintained = leaving.map { MachineView($0, in: scope) }.filter { $0.isInMaintenance && $0.serves }
            let maxUnavailable = scope.pool(of: set)?.maxUnavailable ?? 1
            letGo(
                of: maintained.map(\.machine), from: machines, maxUnavailable: maxUnavailable, scope, now, &decision)
        }
        decision.wait(wait)
        return true
    }

    /// Deletes the machines of hosts that would otherwise wait for the update while the update waits for them: those
    /// that have yet to become members, and those that are gone. A host that the update has let proceed has until it
    /// would have rolled back: deleting it earlier would let another host proceed meanwhile. An aborted update lets no
    /// more hosts proceed, and ends with the last one under way.
    private func letGo(
        ofAbsent leaving: [Machine], _ scope: ClusterScope, _ now: Timestamp, _ decision: inout Decision
    ) {
        let isAborted = scope.activeUpdate?.isAborted == true
        for view in leaving.map({ MachineView($0, in: scope) }) {
            let hasProceeded = view.hasJoined && view.hostMachine?.canTakeUpdateTask == false
            if !hasProceeded || isAborted {
                letGo(ofAbsent: view, now, &decision)
            } else if view.node?.isReady != true {
                letGo(ofAbsent: view, within: scope.returnLimit, now, &decision)
            }
        }
    }

    private func letGo(
        ofAbsent view: MachineView, within limit: Duration = HealthThresholds.unreachableAfter, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        guard let rest = view.patience(of: limit, now: now) else { return }
        if rest == .zero { return decision.delete(view.machine) }
        decision.requeue(after: rest)
        decision.wait(
            Wait(
                "NodeNotReady", "\(view.host) is to leave the cluster, and its node is not ready", on: view.node?.key,
                since: view.node?.condition("Ready")?.lastTransitionTime,
                unblockedBy:
                    "the node becomes ready, or has not been ready for \(limit.components.seconds / 60) minutes"))
    }

    /// Deletes the machines of hosts that are gone, and of the others as many as `maxUnavailable` permits, starting
    /// with those that a user has marked for deletion.
    private func letGo(
        of leaving: [Machine], from machines: [Machine], maxUnavailable: Int, _ scope: ClusterScope, _ now: Timestamp,
        _ decision: inout Decision
    ) {
        let marked = leaving.filter { !$0.isDeleting }.sorted { left, right in
            let (one, other) = (
                left.annotation(WellKnown.deleteMachine) != nil, right.annotation(WellKnown.deleteMachine) != nil
            )
            return one == other ? left.name < right.name : one
        }.map { MachineView($0, in: scope) }
        for view in marked { letGo(ofAbsent: view, now, &decision) }
        let pool = machines.map { MachineView($0, in: scope) }
        for view in marked where view.serves {
            // A host that has yet to become a member is not missed.
            let missing = pool.filter {
                $0.machine.isDeleting || decision.hasWritten($0.machine) || $0.hasJoined && !$0.serves
            }
            if missing.count < maxUnavailable {
                decision.delete(view.machine)
                continue
            }
            // Machines that are being deleted report their own waits.
            let away = missing.first { !$0.machine.isDeleting && !decision.hasWritten($0.machine) }
            if let away { decision.wait(wait(of: view, for: away, maxUnavailable: maxUnavailable)) }
            return
        }
    }

    private func wait(of leaving: MachineView, for away: MachineView, maxUnavailable: Int) -> Wait {
        Wait(
            "MaxUnavailable",
            "\(leaving.host) stays in the pool \(leaving.machine.pool) until \(away.host) comes back: "
                + "at most \(maxUnavailable) of its hosts may be unavailable",
            on: away.hostMachine?.key,
            unblockedBy: "\(away.host) comes back or leaves the pool too, or the pool's maxUnavailable is raised"
        )
    }

    /// Replaces a failed host with a spare, and returns whether it did. One at a time, because the owner records it.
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
                    "NoSpare",
                    "the host \(failed.hostName) has failed and the pool \(membership.pool.name) has no free spare",
                    on: failed.key, unblockedBy: "the host comes back, or the pool names another spare"))
            return false
        }
        HostReplacement(machine: failed, spare: spare, membership: membership).decide(for: set, &decision)
        return true
    }

    /// Whether a worker's host is needed by a control plane that lacks members. Such a host may leave its pool during
    /// an update: the update waits for it to join, so neither would finish if it waited for the update.
    private func isNeededByControlPlane(_ machine: Machine, from pool: [Machine], _ scope: ClusterScope) -> Bool {
        guard scope.plane == .site, let controlPlane = scope.pools.first(where: { $0.role == .controlPlane }),
            controlPlane.activeHosts.contains(machine.hostName)
        else { return false }
        let members = scope.machines.filter { $0.isControlPlane && MachineView($0, in: scope).hasBegun }
        return members.count < min(3, controlPlane.activeHosts.count)
            && pool.map { MachineView($0, in: scope) }.allSatisfy { view in
                // The node of a host that the update drains, or has just let proceed, is still ready.
                let isDrained = view.host != machine.hostName && view.node?.annotation(Annotation.cordonedBy) != nil
                return !view.machine.isDeleting && (view.serves && !isDrained || !view.hasJoined)
            }
    }

    /// Returns what keeps the pool's hosts from joining and leaving, or `nil` if nothing does.
    private func preflight(_ set: MachineSet, _ scope: ClusterScope) -> Wait? {
        guard scope.plane == .site, scope.cluster?.controlPlaneInitialized == true else {
            return Wait(
                "WaitingForControlPlane", "workers join when the site runs the cluster's objects",
                on: scope.edgeCluster?.key,
                unblockedBy: "the control plane is initialized and the pivot commits")
        }
        return scope.updateOfHosts?.membershipWait
    }
}
