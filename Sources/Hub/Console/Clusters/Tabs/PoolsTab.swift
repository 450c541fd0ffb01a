import CorbelAPI
import Effects
import HTML
import WebUI

/// Machine Pools: the hosts of each pool, and the ways to change them.
struct PoolsTab {
    let cluster: ClusterDetails
    /// The rows of the project's hosts, by name. The cluster's details have only the first of a large cluster.
    let hosts: [String: HostRow]
    let query: PageQuery

    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let rows = try await context.hosts(in: cluster.object.namespace)
        let hosts = Dictionary(rows.map { ($0.name, $0) }) { first, _ in first }
        return PoolsTab(cluster: cluster, hosts: hosts, query: context.query).page
    }

    private var page: any Page {
        let newPool = ConsolePath.cluster(cluster.object, page: "pools", "new")
        return cluster.page {
            for group in HostGroup.all(of: cluster.object) { card(group) }
            if cluster.mayEdit { HTML.row { HTML.button("Add a worker pool", link: newPool, icon: .plus) } }
        }
    }

    private func card(_ group: HostGroup) -> HTML {
        let hint =
            group.pool?.isProvisioned == true
            ? "Machines are created when the pool grows." : "Add hosts to this pool, or remove it."
        let empty = HTML.emptyState("No hosts", hint, icon: .host)
        let table = HTML.table(group.hosts, query: query, id: { $0 }, empty: empty, columns: columns(group))
        return HTML.card(group.title, subtitle: group.summary, actions: actions(on: group.pool)) { table }
    }

    private func columns(_ group: HostGroup) -> [TableColumn<String>] {
        [
            TableColumn("Host") { HTML.link(ConsolePath.host(cluster.object.namespace, $0), $0) },
            TableColumn("Role") { group.role(of: $0) },
            TableColumn("State") { (cluster.status(ofHost: $0) ?? hosts[$0]?.status)?.badge ?? HTML.dash },
            TableColumn("OS image") { HTML.value(hosts[$0]?.system) },
            TableColumn("Address") { HTML.value(hosts[$0]?.address) },
            TableColumn("", isTrailing: true) { actions(on: $0, in: group.pool) },
        ]
    }

    @HTMLBuilder private func actions(on pool: HostPool?) -> HTML {
        if let pool, cluster.mayEdit {
            if pool.machineTemplate == nil {
                HTML.button("Add hosts", link: path(pool, "add"), style: .small, icon: .plus)
            }
            if pool.role == .worker { HTML.button("Remove pool", link: path(pool, "delete"), style: .small) }
        }
    }

    private func actions(on host: String, in pool: HostPool?) -> HTML {
        guard let pool, cluster.mayEdit, pool.machineTemplate == nil else { return HTML() }
        let name = PercentEncoding.encode(host)
        return HTML.row {
            button("Replace", host, link: path(pool, "replace") + "/" + name)
            button("Remove", host, link: path(pool, "remove") + "?host=" + name)
        }
    }

    /// Screen readers list links without their rows, so each names its host.
    private func button(_ label: String, _ host: String, link: String) -> HTML {
        HTML("a", .class(ButtonStyle.small.rawValue), .href(link), Attribute("aria-label", "\(label) \(host)")) {
            label
        }
    }

    private func path(_ pool: HostPool, _ action: String) -> String {
        ConsolePath.cluster(cluster.object, page: "pools", pool.name, action)
    }
}
