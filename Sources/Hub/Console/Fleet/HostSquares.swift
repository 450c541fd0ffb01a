import HTML
import Reports
import WebUI

/// A square for each host that a cluster should have: ready, present but not ready, or unreachable. The page says the
/// same in words.
struct HostSquares {
    /// The maximum number of squares that fit into a cell of a table.
    private static let limit = 10

    /// Empty for a larger cluster.
    let tones: [Tone]

    init(_ cluster: ClusterRow) {
        let count = cluster.desiredHosts > Self.limit ? 0 : max(cluster.desiredHosts, 0)
        let unreachable = cluster.site.isUnreachable ? count : min(cluster.unreachableHosts, count)
        // The cluster's report may predate the outage.
        let ready = min(max(cluster.readyHosts, 0), count - unreachable)
        tones =
            [Tone](repeating: .success, count: ready) + [Tone](repeating: .warning, count: count - unreachable - ready)
            + [Tone](repeating: .neutral, count: unreachable)
    }

    var markup: HTML {
        HTML("span", .class("fleet-squares"), Attribute("aria-hidden", "true")) {
            for tone in tones { HTML("span", .class(tone.rawValue)) }
        }
    }
}
