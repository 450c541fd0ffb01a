import APIMachinery
import CorbelAPI

/// A table of hosts and their most important properties.
struct HostTable {
    var hosts: [EdgeHost]
    var now: Timestamp
    /// The names of hosts that are not ready as far as their cluster knows.
    var unready: Set<String> = []
    /// Whether the hosts belong to several clusters and projects, which the table then names.
    var isOfFleet = false

    var table: HTML {
        let headings = ["Host", "State", "System", "Slot", "Address"] + (isOfFleet ? ["Cluster", "Project"] : [])
        return HTML.table(headings, hosts.map(row))
    }

    private func row(_ host: EdgeHost) -> [HTML] {
        let standing = HostStanding(host, isReady: !unready.contains(host.name))
        let silence = standing.silentSince.map { " for \(HumanDuration.text(max(now - $0, .zero)))" } ?? ""
        let facts = [
            HTML.link(ConsolePath.host(host), host.name),
            HTML([HTML.badge(standing.tone, standing.word), HTML(text: silence)]),
            HTML(text: host.json["status", "os", "version"]?.stringValue ?? ""),
            HTML(text: host.json["status", "os", "slot"]?.stringValue ?? ""), HTML(text: host.address ?? ""),
        ]
        guard isOfFleet else { return facts }
        let cluster = host.consumerCluster.map { HTML.link(ConsolePath.cluster(host.namespace, $0), $0) }
        return facts + [cluster ?? HTML(), HTML(text: host.namespace)]
    }
}
