import CorbelAPI
import HTML
import Reports
import Revisions
import WebUI

/// The table of clusters.
struct FleetTable {
    let clusters: [ClusterRow]
    let query: PageQuery
    let showsProjects: Bool
    let now: Timestamp

    var html: HTML {
        let empty = HTML.emptyState("No cluster matches", "The search finds names, hosts, profiles and labels.") {
            HTML.button("Show all clusters", link: ConsolePath.root)
        }
        return HTML.table(clusters, query: query, id: \.path, empty: empty, columns: columns)
    }

    private var columns: [TableColumn<ClusterRow>] {
        typealias Column = TableColumn<ClusterRow>
        var columns = [Column("Name", sortedBy: \.name) { HTML.link($0.path, $0.name) }]
        if showsProjects {
            columns.append(Column("Project", sortedBy: \.namespace) { TenantName.shortName($0.namespace) })
        }
        columns.append(Column("Status", sortedBy: \.status.tone) { status(of: $0) })
        columns.append(Column("Hosts", sortedBy: \.desiredHosts) { Self.hosts(of: $0) })
        columns.append(
            Column("Kubernetes", sortedBy: { VersionOrder($0.kubernetesVersion) }) { kubernetes(of: $0) })
        columns.append(Column("Profiles") { Self.profiles(of: $0) })
        columns.append(
            Column("Update", sortedBy: { $0.pendingUpdate?.status.tone ?? Tone.success }) { Self.update(of: $0) })
        return columns
    }

    private func status(of cluster: ClusterRow) -> HTML {
        let outage = cluster.site.outageMessage(now: now).map { "\($0). This is its last report." }
        return HTML([cluster.status.badge, .detail(outage ?? cluster.status.detail)])
    }

    private func kubernetes(of cluster: ClusterRow) -> HTML {
        let endOfLife = EndOfLife(ofKubernetes: cluster.kubernetesVersion, now: now)
        return HTML("span", .class("fleet-line"), Attribute("title", endOfLife?.sentence ?? "")) {
            HTML.value(cluster.kubernetesVersion)
            if endOfLife?.hasPassed == true { HTML.tags(["EOL"]) }
        }
    }

    private static func hosts(of cluster: ClusterRow) -> HTML {
        let ready = cluster.site.isUnreachable ? "?" : String(cluster.readyHosts)
        return HTML("span", .class("fleet-line")) {
            HostSquares(cluster).markup
            "\(ready) of \(cluster.desiredHosts) ready"
        }
    }

    private static func profiles(of cluster: ClusterRow) -> HTML {
        let names = cluster.profiles.map { "\($0.name) \($0.version)" }
        return HTML("span", .class("fleet-line"), Attribute("title", names.joined(separator: ", "))) {
            HTML.value(names.first)
            if names.count > 1 { HTML.tags(["+\(names.count - 1)"]) }
        }
    }

    private static func update(of cluster: ClusterRow) -> HTML {
        guard let update = cluster.pendingUpdate else { return .dash }
        let progress = update.affectedHosts.flatMap { $0 > 0 ? "\(update.updatedHosts) of \($0) hosts" : nil }
        let link = HTML.link(update.path, update.needsDecision ? "Review" : update.status.label)
        let line = HTML("span", .class("fleet-line")) { HTML([link, .muted(progress ?? update.impact.rawValue)]) }
        return HTML([line, .detail(update.title + (update.author.map { " by \($0)" } ?? ""))])
    }
}
