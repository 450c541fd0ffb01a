import ClusterControllers
import ControlLoop
import CorbelAPI

/// The reason of every wait is true, allowing ``PropagationDelay/maximum`` for changes to arrive.
///
/// The invariant reads `status.waits` of each EdgeCluster at the site and at the hub. After the pivot, it skips the
/// waits that the hub has only copied from the site.
struct WaitAccuracyInvariant: Invariant {
    let name = "every wait reason is true"

    private struct WaitID: Hashable {
        var server: APIServerID
        var site: Int
        var reason: WaitReason
        var subject: String
    }

    /// Since when each wait has been false.
    private var falseSince: [WaitID: Timestamp] = [:]
    private var reported: Set<WaitID> = []
    /// Each site's leader, and since when it has been able to update the site's waits.
    private var writers: [Int: Int] = [:]
    private var undisturbed: [Int: Timestamp] = [:]
    private var nextChecks: [Int: Timestamp] = [:]
    /// Much shorter than ``PropagationDelay/maximum``.
    private static let checkInterval = Duration.seconds(20)

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .timePassed(let site) = observation else { return [] }
        recordDisturbance(at: site, in: world)
        if let next = nextChecks[site], world.now < next { return [] }
        nextChecks[site] = world.now + Self.checkInterval
        var present: [WaitID: Timestamp] = [:]
        var violations: [String] = []
        for verifier in verifiers(at: site, in: world) {
            guard let fact = verifier.mismatch else { continue }
            let (server, wait) = (verifier.server, verifier.wait)
            let id = WaitID(server: server, site: site, reason: verifier.reason, subject: verifier.subject)
            let since = falseSince[id] ?? world.now
            present[id] = since
            let start = max(since, undisturbed(server, site, in: world), world.propagationIsSlowUntil)
            guard world.now - start >= PropagationDelay.maximum, reported.insert(id).inserted else { continue }
            let claim = "\"\(wait.message)\" (\(verifier.reason.rawValue) by \(wait.author))"
            violations.append("\(world.sites[site].cluster) shows \(claim), but \(fact)")
        }
        if !falseSince.isEmpty || !present.isEmpty {
            falseSince = falseSince.filter { $0.key.site != site }.merging(present) { $1 }
            reported = reported.filter { falseSince[$0] != nil }
        }
        return violations
    }

    /// Returns since when the controllers of `server` have been able to update their waits.
    private func undisturbed(_ server: APIServerID, _ site: Int, in world: SimulatedWorld) -> Timestamp {
        guard server == .hub else { return undisturbed[site] ?? world.now }
        return world.hubIsUp ? world.hubStartedAt : world.now
    }

    private mutating func recordDisturbance(at site: Int, in world: SimulatedWorld) {
        let leader = world.leader(of: site)
        let isDisrupted = leader == nil || leader != writers[site] || !world.isUp(site: site) || !world.hubIsUp
        writers[site] = leader
        if isDisrupted || undisturbed[site] == nil { undisturbed[site] = world.now }
    }

    private func verifiers(at site: Int, in world: SimulatedWorld) -> [WaitVerifier] {
        let cluster = world.clusterAtHub(site)
        let atSite = world.clusterAtSite(site)?.waits ?? []
        let atHub = cluster.waits.filter { $0.author == EdgeCluster.hubWaitAuthor || !cluster.isAtSite }
        return atSite.compactMap { WaitVerifier($0, site: site, server: .site(site), in: world) }
            + atHub.compactMap { WaitVerifier($0, site: site, server: .hub, in: world) }
    }
}
