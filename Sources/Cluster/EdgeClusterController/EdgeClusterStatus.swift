import ClusterControllers
import ControlLoop
import CorbelAPI
import HubSync
import Revisions

/// The hub's part of an EdgeCluster's status. The owner of the cluster writes the other fields: health,
/// members, versions, and its own waits.
struct EdgeClusterStatus {
    private var cluster: EdgeCluster
    private let scope: ClusterScope
    private(set) var waits: [Wait] = []
    /// The updates of the cluster as stored, without the writes of this reconcile.
    let updates: [ClusterUpdate]
    private var writtenUpdates: [ClusterUpdate] = []
    private var isResolving = false
    /// Whether the status describes the current spec.
    private var isObserved = true
    private let storedLatestRevision: String?
    /// The new pools that stay out of `status.pools` until the cluster runs with their values. Their hosts would
    /// otherwise join with the cluster's OS image and settings, and get pods, only to be updated afterwards.
    private var heldPools: [HostPool] = []

    init(_ cluster: EdgeCluster, in snapshot: Snapshot) {
        self.cluster = cluster
        storedLatestRevision = cluster.latestRevision
        self.cluster.use(approvals: [:])
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        updates = scope.updates
        if let wait = PivotStatus(of: cluster)?.wait(on: cluster) { waits.append(wait) }
        if let wait = PivotReconciler.contentWait(in: scope) { waits.append(wait) }
    }

    mutating func pause(now: Timestamp) {
        set(.paused, .isTrue, .paused, "reconciliation is paused: spec.paused is true", now)
        waits.append(
            Wait(.paused, "reconciliation is paused", on: cluster.key, unblockedBy: "spec.paused is set to false"))
    }

    mutating func unpause(now: Timestamp) { set(.paused, .isFalse, .notPaused, "", now) }

    mutating func record(specProblems problems: [FieldError], now: Timestamp) {
        guard !problems.isEmpty else { return set(.specValid, .isTrue, .valid, "", now) }
        setFailure(.specValid, .invalidSpec, wait: .invalidSpec, problems.map(\.description), now)
    }

    mutating func record(_ claims: HostClaims, now: Timestamp) {
        waits += claims.waits
        // The pods of hosts that leave may need the new pool at once.
        let losesHosts = cluster.claimedPools.contains { former in
            let kept = cluster.hostPools.first { $0.id == former.id }?.hosts ?? []
            return former.role == .worker && !former.hosts.allSatisfy(kept.contains)
        }
        if !losesHosts, let running: ClusterRevision = cluster.currentRevision.flatMap({ scope.find($0) }) {
            let known = Set(cluster.claimedPools.map(\.id) + running.pools.map(\.id))
            heldPools = cluster.pools.filter { !$0.overrides.isEmpty && !known.contains($0.id) }
        }
        cluster.claimedPools = claims.accepted(cluster.hostPools).map { accepted in
            // A pool's values take effect only through a revision, and support bundles contain the status.
            var pool = accepted
            pool.overrides = []
            return pool
        }
        if !claims.problems.isEmpty {
            setFailure(.hostsClaimed, .hostUnavailable, wait: .hostUnavailable, claims.problems.map(\.description), now)
        } else if let wait = claims.waits.first {
            let message = claims.waits.map(\.message).joined(separator: "; ")
            set(.hostsClaimed, .isFalse, ConditionReason(named: wait.reason), message, now)
        } else {
            set(.hostsClaimed, .isTrue, .claimed, "", now)
        }
    }

    /// Stops holding back the new pools whose values turn out to be those of the cluster.
    mutating func acceptPools(withoutValuesIn next: ClusterRevision) {
        heldPools.removeAll { pool in !next.pools.contains { $0.id == pool.id } }
    }

    mutating func record(profileProblems problems: [ProfileProblem], now: Timestamp) {
        let reason = problems.first.map { ConditionReason(named: $0.reason) } ?? .invalid
        setFailure(.profilesResolved, reason, wait: .profilesNotResolved, problems.map(\.description), now)
    }

    mutating func record(_ userData: UserDataDocument, now: Timestamp) {
        if let blocker = userData.blocker {
            set(.userDataValid, .isFalse, ConditionReason(named: blocker.reason), blocker.message, now)
            waits.append(blocker)
        } else if userData.isRequested {
            set(.userDataValid, .isTrue, .valid, userData.warnings.joined(separator: "; "), now)
        } else if cluster.condition(.userDataValid) != nil {
            set(.userDataValid, .isTrue, .notRequested, "", now)
        }
    }

    mutating func record(warnings: [Finding], now: Timestamp) {
        cluster.keptOut = warnings.filter { $0.reason == .reverted || $0.reason == .revertedEdit }.map(\.message)
        let reason: ConditionReason = warnings.isEmpty ? .resolved : .resolvedWithWarnings
        set(.profilesResolved, .isTrue, reason, warnings.map(\.message).joined(separator: "; "), now)
    }

    /// Adds a host to `pendingReset` if it may have joined the cluster without the hub's knowledge. Returns whether the
    /// host has to be reset before its release.
    mutating func requestReset(_ host: EdgeHost) -> Bool {
        guard cluster.owner == .hub, cluster.mayHaveOrphans,
            !cluster.resetCompleted.contains(host.name)
        else { return false }
        cluster.pendingReset.append(host.name)
        return true
    }

    mutating func advance(_ resets: PendingResets, _ decision: inout Decision) {
        waits += resets.advance(status: &cluster, &decision)
        guard let lost = cluster.restoredFrom?.lostHosts, !lost.isEmpty else { return }
        let remaining = lost.filter(cluster.awaitingReset.contains)
        cluster.restoredFrom?.lostHosts = remaining
    }

    mutating func record(latest: ClusterRevision) { cluster.latestRevision = latest.name }

    mutating func record(layersWithSecrets layers: [String]) { cluster.layersWithSecrets = layers }

    /// Records that the resolver has no result yet. The conditions change only if the spec has, or if there is no
    /// revision for it, so that a restart of the hub changes no status.
    mutating func recordPending(_ progress: String?, hasRevision: Bool) {
        isObserved = cluster.observedGeneration >= cluster.generation
        isResolving = !isObserved || !hasRevision && cluster.validationError == nil
        if progress != nil || isResolving {
            waitForResolver(progress ?? "the hub is resolving the profiles")
        } else if let problem = cluster.condition(.profilesResolved), problem.status == .isFalse {
            waits.append(Self.wait(.profilesNotResolved, problem.message, on: cluster))
        }
    }

    /// Records that the plan of an update waits for the content of layers.
    ///
    /// - Parameter isNew: Whether the update does not exist yet. Its revision is then not announced.
    mutating func recordReadingLayers(_ progress: String?, forNewUpdate isNew: Bool) {
        if !waits.contains(where: { $0.reason == .resolving }) {
            waitForResolver(progress ?? "the hub is reading the layers to plan the update")
        }
        guard isNew else { return }
        isResolving = true
        cluster.latestRevision = storedLatestRevision
    }

    private mutating func waitForResolver(_ message: String) {
        waits.append(
            Wait(.resolving, message, on: cluster.key, unblockedBy: "the hub has all packs and has rendered them"))
    }

    /// Records that this reconcile creates a revision.
    mutating func recordResolving() { isResolving = true }

    /// Records an update that this reconcile writes, so that the conditions never report it as missing.
    mutating func record(_ update: ClusterUpdate) { writtenUpdates.append(update) }

    mutating func use(approvals digests: [String: String]) { cluster.use(approvals: digests) }

    mutating func wait(_ wait: Wait) { waits.append(wait) }

    /// Returns the cluster with everything that was recorded in its status.
    func written(now: Timestamp) -> EdgeCluster {
        var written = cluster
        written.phase = phase
        if !heldPools.isEmpty { written.claimedPools.removeAll { heldPools.map(\.id).contains($0.id) } }
        SiteReachability(of: cluster, in: scope.snapshot).adjustHealth(of: &written)
        written.epoch = cluster.epoch
        written.owner = cluster.owner
        if isObserved { written.observedGeneration = cluster.generation }
        written.removeRestoreReport()
        written.openUpdates = updates.filter { !$0.isFinal }.map(\.name)
        written.currentSettings = currentSettings ?? cluster.currentSettings
        let recorded = cluster.phase == .pending ? nil : cluster.firstEndpoint
        written.firstEndpoint =
            written.currentSettings?.endpoints?.first ?? recorded ?? (cluster.network ?? NetworkSpec()).endpoint
        written.hostsInMaintenance = hostsInMaintenance(now: now)
        written.revokedHosts = revokedHosts
        written.hostKeys = claimedHosts.reduce(into: [:]) { keys, host in
            if host.isApproved, !host.isRevoked { keys[host.name] = host.publicKeyDigest }
        }
        written.outdatedAgents = claimedHosts.filter { $0.agent?.has(.reservedNamespace) == false }.map(\.name).sorted()
        written.bmcs = claimedHosts.reduce(into: [:]) { $0[$1.name] = $1.bmc }
        written.setWaits(waits + heldPools.map(wait(forValuesOf:)), by: EdgeCluster.hubWaitAuthor, now: now)
        let new = Set(writtenUpdates.map(\.name))
        let all = updates.filter { !new.contains($0.name) } + writtenUpdates
        return ClusterConditions(of: written, updates: all, isResolving: isResolving).written(now: now)
    }

    private func wait(forValuesOf pool: HostPool) -> Wait {
        Wait(
            .updateInProgress, "the hosts of the new pool \(pool.name) join once the cluster has the pool's values",
            on: cluster.key, unblockedBy: "an update with these values completes, or the pool is removed")
    }

    /// The settings of the current revision that apply outside the members' tasks.
    private var currentSettings: ClusterSettings? {
        guard let name = cluster.currentRevision ?? cluster.latestRevision,
            let revision: ClusterRevision = scope.find(name), revision.clusterName == cluster.name
        else { return nil }
        var settings = revision.settings
        // A restore brings back an old revision, and a site can report any. Neither may bring back a policy that
        // deletes snapshots, or sends them elsewhere.
        let approved = updates.filter(\.isApproved).max { $0.order < $1.order }
        if settings.backup != cluster.backup, approved?.toRevision != name { settings.backup = cluster.currentBackup }
        settings.hosts = []
        settings.userData = nil
        return settings
    }

    /// Returns the cluster's hosts in maintenance, each with the time at which that was first seen.
    private func hostsInMaintenance(now: Timestamp) -> [String: Timestamp] {
        claimedHosts.reduce(into: [:]) { found, host in
            if host.isInMaintenance { found[host.name] = cluster.hostsInMaintenance[host.name] ?? now }
        }
    }

    /// The members and the hosts of the pools that belong to the cluster, in no order.
    private var claimedHosts: [EdgeHost] {
        let names = Set(cluster.members + cluster.pools.flatMap { $0.hosts + $0.spares })
        return names.compactMap { scope.find($0) as EdgeHost? }.filter { $0.consumerCluster == cluster.name }
    }

    private var revokedHosts: [String] {
        let names = Set(cluster.hostPools.flatMap { $0.hosts + $0.spares } + cluster.members)
        return names.sorted().filter { (scope.find($0) as EdgeHost?)?.isRevoked == true }
    }

    private var phase: EdgeCluster.Phase {
        guard scope.cluster != nil || cluster.owner == .site else { return .pending }
        if PivotStatus(of: cluster)?.isUnderWay == true { return .pivoting }
        if scope.activeUpdate != nil { return .updating }
        // A cluster that has run stays Running when a host is lost: its health shows the loss, and no host is
        // provisioned again.
        if cluster.phase == .running || cluster.phase == .updating { return .running }
        // A restore does not wait for lost hosts.
        let absent = Set(cluster.restoredFrom.map { $0.lostHosts + cluster.revokedHosts } ?? [])
        let hosts = cluster.scaled(cluster.acceptedPools).flatMap(\.activeHosts).count { !absent.contains($0) }
        return cluster.owner == .site && hosts > 0 && cluster.readyHosts >= hosts ? .running : .provisioning
    }

    private mutating func setFailure(
        _ type: ConditionType, _ reason: ConditionReason, wait: WaitReason, _ problems: [String], _ now: Timestamp
    ) {
        let message = problems.joined(separator: "; ")
        set(type, .isFalse, reason, message, now)
        waits.append(Self.wait(wait, message, on: cluster))
    }

    private static func wait(_ reason: WaitReason, _ problem: String, on cluster: EdgeCluster) -> Wait {
        Wait(reason, problem, on: cluster.key, unblockedBy: "this problem is corrected")
    }

    private mutating func set(
        _ type: ConditionType, _ status: Condition.Status, _ reason: ConditionReason, _ message: String,
        _ now: Timestamp
    ) {
        cluster.set(
            Condition(type, status, reason: reason, message: message, observedGeneration: cluster.generation), now: now)
    }
}
