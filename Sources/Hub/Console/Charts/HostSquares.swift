import CorbelAPI
import HTML
import Reports

/// A square for each host that a cluster should have: ready, present but not ready, or unreachable. The page says the
/// same in words.
struct HostSquares {
    /// The maximum number of squares that is still readable.
    private static let limit = 40

    let tones: [Tone]

    /// - Parameter hosts: The cluster's EdgeHosts.
    init(_ cluster: EdgeCluster, hosts: [EdgeHost], site: SiteConnectivity) {
        let count = min(max(cluster.desiredHosts, 0), Self.limit)
        // A standby spare has no square.
        let members = cluster.members
        let lost = hosts.count { members.contains($0.name) && DisplayStatus($0).tone == .neutral }
        let unreachable = site.isUnreachable ? count : min(lost, count)
        // The cluster's report may predate the outage.
        let ready = min(max(cluster.readyHosts, 0), count - unreachable)
        tones =
            [Tone](repeating: .success, count: ready) + [Tone](repeating: .warning, count: count - unreachable - ready)
            + [Tone](repeating: .neutral, count: unreachable)
    }

    var markup: HTML {
        HTML("span", .class("squares"), Attribute("aria-hidden", "true")) {
            for tone in tones { HTML("span", .class("square \(tone.rawValue)")) }
        }
    }
}
