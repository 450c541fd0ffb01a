import CorbelAPI
import Reports

/// A square for each host that a cluster should have: ready, present but not ready, or unreachable. The page says the
/// same in words.
struct HostSquares {
    /// The maximum number of squares that still make a readable picture.
    private static let limit = 40

    let tones: [Tone]

    /// - Parameter hosts: The cluster's EdgeHosts.
    init(_ cluster: EdgeCluster, hosts: [EdgeHost], site: SiteContact) {
        let count = min(max(cluster.desiredHosts, 0), Self.limit)
        // A standby spare has no square.
        let members = cluster.json["status", "members"]?.stringList ?? []
        let away = hosts.count { members.contains($0.name) && HostStanding($0).tone == .silent }
        let silent = site.isSilent ? count : min(away, count)
        // The cluster's report may be older than the silence.
        let ready = min(max(cluster.readyHosts, 0), count - silent)
        tones =
            [Tone](repeating: .good, count: ready) + [Tone](repeating: .warns, count: count - silent - ready)
            + [Tone](repeating: .silent, count: silent)
    }

    var picture: HTML {
        HTML("span", .class("squares"), Attribute("aria-hidden", "true")) {
            for tone in tones { HTML("span", .class("square \(tone.rawValue)")) }
        }
    }
}
