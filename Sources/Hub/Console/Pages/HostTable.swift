import APIMachinery
import CorbelAPI
import HTML

/// A table of hosts and their most important properties.
struct HostTable {
    var hosts: [EdgeHost]
    var now: Timestamp
    /// The names of hosts that their cluster reports as not ready.
    var unready: Set<String> = []
    /// Whether the table has columns for each host's cluster and project.
    var showsCluster = false

    var table: HTML {
        let headings = ["Host", "State", "System", "Slot", "Address"] + (showsCluster ? ["Cluster", "Project"] : [])
        return HTML.table(headings, hosts.map(row))
    }

    private func row(_ host: EdgeHost) -> [HTML] {
        let status = DisplayStatus(host, isReady: !unready.contains(host.name))
        let outage = host.outageStart.map { " for \(HumanDuration.text(max(now - $0, .zero)))" } ?? ""
        let cells = [
            HTML.link(ConsolePath.host(host), host.name),
            HTML([status.badge, HTML(text: outage)]),
            HTML(text: host.os.version ?? ""),
            HTML(text: host.os.slot?.rawValue ?? ""), HTML(text: host.address ?? ""),
        ]
        guard showsCluster else { return cells }
        let cluster = host.consumerCluster.map { HTML.link(ConsolePath.cluster(host.namespace, $0), $0) }
        return cells + [cluster ?? HTML(), HTML(text: host.namespace)]
    }
}
