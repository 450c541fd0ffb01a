import ControlLoop
import CorbelAPI

/// Judges the report of a site that has not been heard from (invariant 6): the last report is kept but no longer trusted.
struct SiteReachability {
    private let hosts: [EdgeHost]

    init(of cluster: EdgeCluster, in snapshot: Snapshot) {
        let members = Set(cluster.members)
        hosts = snapshot.list(EdgeHost.self, namespace: cluster.namespace).filter {
            $0.consumerCluster == cluster.name && members.contains($0.name)
        }
    }

    /// Whether every host of the site is silent. One without a Reachable condition has never been heard from, and does
    /// not speak for the others.
    private var isSilent: Bool {
        let known = hosts.compactMap { $0.condition("Reachable") }
        return !known.isEmpty && known.allSatisfy { $0.status != .isTrue }
    }

    /// Replaces the health of a cluster at its site with what can be trusted.
    func judge(_ cluster: inout EdgeCluster) {
        guard cluster.plane == .site else { return }
        cluster.json["status", "health"] = judged(cluster.json["status", "health"])
    }

    /// Returns the health to show: Unknown with the last report below it while the site is silent, otherwise the
    /// report.
    private func judged(_ health: JSONValue?) -> JSONValue? {
        guard let health else { return nil }
        let reported = health["reported"]
        guard isSilent else { return reported ?? health }
        let names = hosts.map(\.name).joined(separator: ", ")
        return [
            "level": "Unknown",
            "reasons": [
                [
                    "level": "Unknown", "reason": "SiteUnreachable",
                    "message": .string("no host has been heard from: \(names)"),
                ]
            ],
            "reported": reported ?? health,
        ]
    }
}
