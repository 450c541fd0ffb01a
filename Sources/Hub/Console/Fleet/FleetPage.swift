import CorbelAPI
import HTML
import WebUI

/// The clusters of the selected project, or of all that the user may see: their numbers, and their list.
struct FleetPage: Page {
    let title = "Fleet"
    let section: Section? = .fleet
    let isLive = true

    private let filter: FleetFilter
    private let totals: HTML
    /// `nil` once there is a cluster.
    private let firstSteps: FirstSteps?
    private let mayCreateCluster: Bool
    private let context: PageContext

    init(_ context: PageContext) async throws {
        let clusters = try await context.clusters(in: context.project)
        let hosts = try await context.hosts(in: context.project)
        filter = FleetFilter(clusters, query: context.query)
        totals = Self.totals(clusters, hosts)
        firstSteps = clusters.isEmpty ? try await FirstSteps(hosts: hosts, context) : nil
        mayCreateCluster = await context.mayCreate(EdgeCluster.self)
        self.context = context
    }

    var actions: HTML {
        if mayCreateCluster, firstSteps == nil {
            HTML.button("Create cluster", link: ConsolePath.newCluster, style: .primary, icon: .plus)
        }
    }

    var content: HTML {
        totals
        if context.projects.isEmpty {
            let advice = "Create one in Settings, or ask an administrator for a role in one."
            HTML.emptyState("You have no project", advice, icon: .folder) {
                HTML.button("Open settings", link: ConsolePath.settings)
            }
        } else if let firstSteps {
            firstSteps.card
        } else {
            charts
            list
        }
    }

    private static func totals(_ clusters: [ClusterRow], _ hosts: [HostRow]) -> HTML {
        guard !clusters.isEmpty || !hosts.isEmpty else { return HTML() }
        let (free, new) = (hosts.count { $0.state == .ready }, hosts.count { $0.state == .unapproved })
        let lost = hosts.count { $0.outageStart != nil }
        let pending = clusters.count { $0.pendingUpdate?.needsDecision == true }
        let approvals = PageQuery(path: ConsolePath.root).setting(FleetFacet.update.rawValue, to: "approval").url
        return HTML.stats {
            HTML.stat("Clusters", "\(clusters.count)", link: ConsolePath.root)
            HTML.stat("Hosts", "\(hosts.count)", detail: "\(free) free, \(lost) unreachable", link: ConsolePath.hosts)
            HTML.stat("Updates to approve", "\(pending)", tone: pending > 0 ? .attention : nil, link: approvals)
            HTML.stat("Hosts to approve", "\(new)", tone: new > 0 ? .attention : nil, link: ConsolePath.unapprovedHosts)
        }
    }

    private var charts: HTML {
        HTML("div", .class("fleet-charts")) {
            for facet in FleetFacet.allCases {
                FacetChart(facet: facet, groups: filter.groups(of: facet), query: context.query).card
            }
        }
    }

    private var list: HTML {
        let query = context.query
        let menus = FleetFacet.allCases.map { facet in
            let choices = filter.groups(of: facet).map { Choice($0.group.value, $0.group.label) }
            return HTML.filter(query, facet.rawValue, facet.title, choices)
        }
        let showsProjects = context.selectedProjects.count > 1
        let table = FleetTable(clusters: filter.clusters, query: query, showsProjects: showsProjects, now: context.now)
        return HTML([HTML.filterBar(query, search: "Search clusters") { HTML(menus) }, table.html])
    }
}
