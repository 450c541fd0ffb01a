import ControlLoop
import CorbelAPI
import Revisions

/// The hub's part of an EdgeCluster's status. The plane that runs the cluster writes the other fields: health,
/// members, versions, and its own waits.
struct EdgeClusterStatus {
    static let author = "hub"

    private var cluster: EdgeCluster
    private let scope: ClusterScope
    private(set) var waits: [Wait] = []
    /// The updates of the cluster as stored, without those that this decision writes.
    let updates: [ClusterUpdate]
    private var writtenUpdates: [ClusterUpdate] = []
    private var isResolving = false

    init(_ cluster: EdgeCluster, in snapshot: Snapshot) {
        self.cluster = cluster
        self.cluster.use(approvals: [:])
        scope = ClusterScope(snapshot, namespace: cluster.namespace, name: cluster.name)
        updates = scope.updates
        if let wait = PivotStatus(of: cluster)?.wait(on: cluster) { waits.append(wait) }
    }

    mutating func pause(now: Timestamp) {
        set("Paused", .isTrue, "Paused", "reconciliation is paused: spec.paused is true", now)
        waits.append(
            Wait("Paused", "reconciliation is paused", on: cluster.key, unblockedBy: "spec.paused is set to false"))
    }

    mutating func unpause(now: Timestamp) { set("Paused", .isFalse, "NotPaused", "", now) }

    mutating func note(specProblems problems: [FieldError], now: Timestamp) {
        guard !problems.isEmpty else { return set("SpecValid", .isTrue, "Valid", "", now) }
        refuse("SpecValid", "InvalidSpec", problems.map(\.description), now)
    }

    mutating func note(_ claims: HostClaims, now: Timestamp) {
        waits += claims.waits
        cluster.json["status", "pools"] = claims.accepted(cluster.pools, spec: cluster.spec)
        if !claims.problems.isEmpty {
            refuse("HostsClaimed", "HostUnavailable", claims.problems.map(\.description), now)
        } else if let wait = claims.waits.first {
            let message = claims.waits.map(\.message).joined(separator: "; ")
            set("HostsClaimed", .isFalse, wait.reason, message, now)
        } else {
            set("HostsClaimed", .isTrue, "Claimed", "", now)
        }
    }

    mutating func note(profileProblems problems: [ProfileProblem], now: Timestamp) {
        refuse("ProfilesResolved", problems.first?.reason.rawValue ?? "Invalid", problems.map(\.description), now)
    }

    mutating func note(_ userData: UserDataDocument, now: Timestamp) {
        if let obstacle = userData.obstacle {
            set("UserDataValid", .isFalse, obstacle.reason, obstacle.message, now)
            waits.append(obstacle)
        } else if userData.isRequested {
            set("UserDataValid", .isTrue, "Valid", "", now)
        } else if cluster.condition("UserDataValid") != nil {
            set("UserDataValid", .isTrue, "NotAskedFor", "", now)
        }
    }

    mutating func note(warnings: [ProfileWarning], now: Timestamp) {
        let reason = warnings.isEmpty ? "Resolved" : "ResolvedWithWarnings"
        set("ProfilesResolved", .isTrue, reason, warnings.map(\.message).joined(separator: "; "), now)
    }

    /// Has a host reset before it is released, if it may serve a cluster that the hub knows nothing of. Returns
    /// whether it is still to be reset.
    mutating func handBack(_ host: EdgeHost) -> Bool {
        guard cluster.plane == .hub, PivotStatus(of: cluster)?.followsLoss == true,
            !cluster.takenBack.contains(host.name)
        else { return false }
        cluster.handedBack.append(host.name)
        return true
    }

    mutating func takeBack(_ hosts: HandedBackHosts, _ decision: inout Decision) {
        waits += hosts.takeBack(into: &cluster, &decision)
    }

    mutating func note(latest: ClusterRevision) { cluster.latestRevision = latest.name }

    /// Notes that the intent is about to become a revision.
    mutating func noteResolving() { isResolving = true }

    /// Notes an update as this decision writes it, so that the status never suggests that there is none.
    mutating func note(_ update: ClusterUpdate) { writtenUpdates.append(update) }

    mutating func use(approvals digests: [String: String]) { cluster.use(approvals: digests) }

    mutating func wait(_ wait: Wait) { waits.append(wait) }

    /// Returns the cluster with everything that was noted in its status.
    func written(now: Timestamp) -> EdgeCluster {
        var written = cluster
        written.phase = phase
        SiteReachability(of: cluster, in: scope.snapshot).judge(&written)
        written.epoch = cluster.epoch
        written.plane = cluster.plane
        written.json["status", "authority"] = cluster.json["status", "authority"] ?? "Hub"
        written.observedGeneration = cluster.generation
        written.siteReport = nil
        written.openUpdates = updates.filter { !$0.isFinal }.map(\.name)
        written.hostsInMaintenance = hostsInMaintenance(now: now)
        written.revokedHosts = revokedHosts
        written.setWaits(waits, by: Self.author, now: now)
        let new = Set(writtenUpdates.map(\.name))
        let all = updates.filter { !new.contains($0.name) } + writtenUpdates
        return ClusterConditions(of: written, updates: all, isResolving: isResolving).written(now: now)
    }

    /// Returns the cluster's hosts in maintenance, each with the time at which that was first seen.
    private func hostsInMaintenance(now: Timestamp) -> [String: Timestamp] {
        let names = Set(cluster.members + cluster.pools.flatMap { $0.hosts + $0.spares })
        return names.reduce(into: [:]) { found, name in
            guard let host: EdgeHost = scope.find(name), host.consumerCluster == cluster.name, host.isInMaintenance
            else { return }
            found[name] = cluster.hostsInMaintenance[name] ?? now
        }
    }

    private var revokedHosts: [String] {
        cluster.pools.flatMap { $0.hosts + $0.spares }.filter { (scope.find($0) as EdgeHost?)?.isRevoked == true }
    }

    private var phase: EdgeCluster.Phase {
        guard scope.cluster != nil || cluster.plane == .site else { return .pending }
        if PivotStatus(of: cluster)?.isUnderWay == true { return .pivoting }
        if scope.activeUpdate != nil { return .updating }
        // A cluster that has run stays Running when a host is lost: its health shows the loss, and no host is
        // provisioned again.
        if cluster.phase == .running || cluster.phase == .updating { return .running }
        let hosts = cluster.scaled(cluster.acceptedPools).reduce(0) { $0 + $1.activeHosts.count }
        let ready = cluster.json["status", "readyHosts"]?.intValue ?? 0
        return cluster.plane == .site && hosts > 0 && ready >= hosts ? .running : .provisioning
    }

    private mutating func refuse(_ type: String, _ reason: String, _ problems: [String], _ now: Timestamp) {
        let message = problems.joined(separator: "; ")
        set(type, .isFalse, reason, message, now)
        waits.append(
            Wait(reason, message, on: cluster.key, unblockedBy: "the problem that the message names is corrected"))
    }

    private mutating func set(
        _ type: String, _ status: Condition.Status, _ reason: String, _ message: String, _ now: Timestamp
    ) {
        cluster.set(
            Condition(type, status, reason: reason, message: message, observedGeneration: cluster.generation), now: now)
    }
}
