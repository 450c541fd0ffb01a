import ControlLoop
import CorbelAPI
import ClusterControllers

/// Invariant 9: the stated reason of a wait is true of the world, except for as long as news takes.
///
/// The invariant reads what users read: `status.waits` of an EdgeCluster at the site that runs it, and in the hub's copy
/// only what the hub itself says.
struct TrueWaitInvariant: Invariant {
    let name = "every explanation is true"

    private struct Shown: Hashable {
        var plane: PlaneID
        var site: Int
        var reason: String
        var on: String
    }

    /// Since when each explanation has been wrong.
    private var wrong: [Shown: Timestamp] = [:]
    private var reported: Set<Shown> = []
    /// The leader that writes a site's explanations, and since when nothing has kept it from doing so.
    private var writers: [Int: Int] = [:]
    private var undisturbed: [Int: Timestamp] = [:]
    private var nextLooks: [Int: Timestamp] = [:]
    /// Often enough to notice what is wrong for as long as news takes.
    private static let lookInterval = Duration.seconds(20)

    mutating func observe(_ observation: Observation, in world: SimulatedWorld) -> [String] {
        guard case .passes(let site) = observation else { return [] }
        noteDisturbance(at: site, in: world)
        if let next = nextLooks[site], world.now < next { return [] }
        nextLooks[site] = world.now + Self.lookInterval
        var present: [Shown: Timestamp] = [:]
        var broken: [String] = []
        for (plane, wait) in explanations(at: site, in: world) {
            guard let why = WaitTruth(wait, site: site, plane: plane, in: world).contradiction else { continue }
            let shown = Shown(plane: plane, site: site, reason: wait.reason, on: wait.on)
            let since = wrong[shown] ?? world.now
            present[shown] = since
            let begin = max(since, undisturbed(plane, site, in: world), world.newsIsLateUntil)
            guard world.now - begin >= PropagationDelay.maximum, reported.insert(shown).inserted else { continue }
            broken.append(
                "\(world.sites[site].cluster) shows \"\(wait.message)\" (\(wait.reason) by \(wait.by)), but \(why)")
        }
        if !wrong.isEmpty || !present.isEmpty {
            wrong = wrong.filter { $0.key.site != site }.merging(present) { $1 }
            reported = reported.filter { wrong[$0] != nil }
        }
        return broken
    }

    /// Returns since when nothing has kept a plane from correcting what it says.
    private func undisturbed(_ plane: PlaneID, _ site: Int, in world: SimulatedWorld) -> Timestamp {
        guard plane == .hub else { return undisturbed[site] ?? world.now }
        return world.hubIsUp ? world.hubStartedAt : world.now
    }

    private mutating func noteDisturbance(at site: Int, in world: SimulatedWorld) {
        let leader = world.leader(of: site)
        let isDisrupted = leader == nil || leader != writers[site] || !world.isUp(site: site) || !world.hubIsUp
        writers[site] = leader
        if isDisrupted || undisturbed[site] == nil { undisturbed[site] = world.now }
    }

    private func explanations(at site: Int, in world: SimulatedWorld) -> [(PlaneID, ShownWait)] {
        let own = Self.waits(of: world.clusterAtSite(site)).map { (PlaneID.site(site), $0) }
        let hub = world.clusterAtHub(site)
        return own
            + Self.waits(of: hub).filter { $0.by == "hub" || !hub.isAtSite }
            .map { (PlaneID.hub, $0) }
    }

    private static func waits(of cluster: EdgeCluster?) -> [ShownWait] {
        cluster?.json["status", "waits"]?.arrayValue?.map(ShownWait.init) ?? []
    }
}

/// A wait as users see it.
struct ShownWait {
    var reason: String
    var message: String
    /// The object in its human-readable form; empty if none is named.
    var on: String
    var by: String

    init(json: JSONValue) {
        reason = json["reason"]?.stringValue ?? ""
        message = json["message"]?.stringValue ?? ""
        on = json["on"]?.stringValue ?? ""
        by = json["by"]?.stringValue ?? ""
    }

    /// The object that it names.
    var key: ObjectKey? {
        let words = Array(on.utf8).split(separator: UInt8(ascii: " "))
        guard words.count == 2 else { return nil }
        let kind = words[0].split(separator: UInt8(ascii: "."), maxSplits: 1).map {
            String(decoding: $0, as: UTF8.self)
        }
        let place = words[1].split(separator: UInt8(ascii: "/")).map { String(decoding: $0, as: UTF8.self) }
        return ObjectKey(
            GroupKind(kind.count > 1 ? kind[1] : "", kind[0]), namespace: place.count > 1 ? place[0] : "",
            name: place.last ?? "")
    }
}
