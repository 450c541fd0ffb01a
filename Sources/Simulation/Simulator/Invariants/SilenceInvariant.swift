import CorbelAPI

/// Invariant 6: an unreachable site is shown neither as healthy nor as failed, and a reachable one is not shown as
/// unreachable.
///
/// The evidence is when one of the hosts that the cluster names as its members last actually reached the hub.
struct SilenceInvariant: Invariant {
    let name = "an unreachable site is shown neither as healthy nor as failed"
    /// After an interruption longer than this, a contact counts as a new one.
    private static let gap = Duration.seconds(45)

    private struct Contact {
        var began: Timestamp
        var last: Timestamp
    }

    private var contacts: [Int: Contact] = [:]

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .passes(let site) = observation, world.hubIsUp else { return [] }
        let named = world.clusterAtHub(site).json["status", "members"]?.stringList ?? []
        let members = world.sites[site].hosts.filter { named.contains(world.machines[$0].name) }
        guard let last = members.map({ world.machines[$0].reachedHubAt }).max() else { return [] }
        let before = contacts[site]
        let isBroken = before.map { last - $0.last > Self.gap } ?? true
        contacts[site] = Contact(began: isBroken ? last : before?.began ?? last, last: last)
        let quiet = world.now - max(world.hubStartedAt, world.newsIsLateUntil)
        guard quiet >= PropagationDelay.maximum else { return [] }
        return judge(site, contacts[site] ?? Contact(began: last, last: last), in: world)
    }

    private func judge(_ site: Int, _ contact: Contact, in world: SimulatedWorld) -> [String] {
        let silence = world.now - contact.last
        let isSilent = silence >= SimulatedWorld.heartbeatTimeout + PropagationDelay.maximum
        // A host that is back is heard from with its next heartbeat.
        let isHeard = silence < Self.gap && world.now - contact.began >= PropagationDelay.maximum
        guard isSilent || isHeard else { return [] }
        let cluster = world.clusterAtHub(site)
        guard cluster.isAtSite, let health = cluster.json["status", "health"] else { return [] }
        let level = health["level"]?.stringValue ?? ""
        if isSilent, level != "Unknown" {
            return ["\(cluster.name) is \(level), but no host has been heard from for \(silence.milliseconds / 1000) s"]
        }
        if isSilent, cluster.isTrue("Ready") { return ["\(cluster.name) is shown as ready, but is unreachable"] }
        let isCalledSilent = health["reasons"]?.arrayValue?.first?["reason"]?.stringValue == "SiteUnreachable"
        return isHeard && isCalledSilent ? ["\(cluster.name) is shown as unreachable, but its hosts are not"] : []
    }
}
