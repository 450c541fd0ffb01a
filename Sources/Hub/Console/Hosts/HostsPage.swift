import APIMachinery
import CorbelAPI
import HTML
import WebUI

/// The hosts that the user may see; those that need attention come first.
struct HostsPage: Page {
    /// With more clusters, the filter offers none of them. The search finds them all.
    private static let clusterChoiceLimit = 200
    /// The value of the filter for hosts in no cluster. No cluster can have this name.
    private static let noCluster = "-"

    let title = "Hosts"
    let section: Section? = .hosts
    let isLive = true

    private let query: PageQuery
    private let now: Timestamp
    private let mayAdd: Bool
    private let showsProjects: Bool
    private let total: Int
    private var counts: [HostCategory: Int] = [:]
    private var clusters: Set<String> = []
    private var found: [HostRow] = []
    private var selectorProblem: String?

    init(_ context: PageContext) async throws {
        let rows = try await context.hosts(in: context.project)
        query = context.query
        now = context.now
        mayAdd = await context.mayCreate(EdgeHost.self)
        showsProjects = context.selectedProjects.count > 1
        total = rows.count
        var selector = LabelSelector.everything
        do {
            selector = try LabelSelector(parsing: query["labels"] ?? "")
        } catch {
            selectorProblem = "The labels are not filtered: \(error). Write, for example, `region=north,rack`."
        }
        select(rows, by: selector)
    }

    /// Counts the hosts that match all filters but the state, so that each count says what its link shows.
    private mutating func select(_ rows: [HostRow], by selector: LabelSelector) {
        let (search, cluster) = (query.search.lowercased(), query["cluster"])
        var categories: [HostCategory: [HostRow]] = [:]
        for row in rows {
            if let name = row.cluster, clusters.count <= Self.clusterChoiceLimit { clusters.insert(name) }
            guard cluster == nil || cluster == row.cluster ?? Self.noCluster else { continue }
            guard selector.matches(row.labels), search.isEmpty || row.mentions(search) else { continue }
            categories[row.category, default: []].append(row)
        }
        counts = categories.mapValues(\.count)
        let state = query["state"]
        found = HostCategory.allCases.filter { state == nil || state == $0.rawValue }.flatMap { categories[$0] ?? [] }
    }

    var actions: HTML { if mayAdd, total > 0 { addButton } }

    var content: HTML {
        if total == 0 {
            HTML.emptyState("No hosts yet", emptyAdvice, icon: .host) { if mayAdd { addButton } }
        } else {
            stats
            filters
            if let selectorProblem { HTML.notice(selectorProblem, .warning) }
            HTML.table(found, query: query, id: \.path, empty: noMatch, columns: columns)
        }
    }

    private var addButton: HTML { .button("Add hosts", link: ConsolePath.registration, style: .primary, icon: .plus) }

    private var emptyAdvice: String {
        "A host is a machine that runs Corbel's OS image and has registered here. "
            + (mayAdd ? "Install one, and it appears on this page." : "Ask your project's administrator to add one.")
    }

    private var noMatch: HTML {
        .emptyState("No host matches", "Change the search or the filters.") {
            HTML.button("Show all hosts", link: ConsolePath.hosts)
        }
    }

    private var stats: HTML {
        let categories = HostCategory.allCases.filter { counts[$0] != nil || $0.isUsual }
        let all = HTML.stat(
            "All", "\(counts.values.reduce(0, +))", link: query.setting("state", to: nil).url,
            isSelected: query["state"] == nil)
        return HTML.stats { HTML([all] + categories.map(stat)) }
    }

    private func stat(_ category: HostCategory) -> HTML {
        .stat(
            category.label, "\(counts[category] ?? 0)", tone: category.tone,
            link: query.setting("state", to: category.rawValue).url,
            isSelected: query["state"] == category.rawValue)
    }

    private var filters: HTML {
        let names = clusters.count > Self.clusterChoiceLimit ? [] : clusters.sorted()
        let clusterChoices = [Choice(Self.noCluster, "In no cluster")] + names.map { Choice($0) }
        let states = HostCategory.allCases.map { Choice($0.rawValue, $0.label) }
        let labels = HTML(
            "input", Attribute("type", "text"), Attribute("name", "labels"), Attribute("value", query["labels"] ?? ""),
            Attribute("placeholder", "Labels: region=north"), Attribute("aria-label", "Label selector"),
            Attribute("autocapitalize", "none"), Attribute("spellcheck", "false"))
        return .filterBar(query, search: "Search names, clusters, addresses") {
            HTML.filter(query, "state", "State", states)
            HTML.filter(query, "cluster", "Cluster", clusterChoices)
            labels
        }
    }

    private var columns: [TableColumn<HostRow>] {
        var columns: [TableColumn<HostRow>] = []
        columns.append(TableColumn("Name", sortedBy: \.name, cell: nameCell))
        columns.append(TableColumn("State", sortedBy: \.status.label, cell: stateCell))
        columns.append(TableColumn("Cluster", sortedBy: { $0.cluster ?? "" }, cell: Self.clusterCell))
        columns.append(TableColumn("OS image", sortedBy: { $0.system ?? "" }, cell: Self.systemCell))
        columns.append(TableColumn("Agent", sortedBy: { $0.agentVersion ?? "" }, cell: Self.agentCell))
        columns.append(TableColumn("Address", cell: { (row: HostRow) in row.address.map(HTML.code) ?? HTML.dash }))
        columns.append(TableColumn("Hardware", sortedBy: { $0.memoryBytes ?? 0 }, cell: { HTML.value($0.hardware) }))
        columns.append(TableColumn("Labels", cell: Self.labelsCell))
        return columns
    }

    private func nameCell(_ row: HostRow) -> HTML {
        let project = showsProjects ? TenantName.shortName(row.namespace) : ""
        return HTML([.link(row.path, row.name), .detail(project)])
    }

    private func stateCell(_ row: HostRow) -> HTML {
        let outage = row.outageStart.map { " for \(HumanDuration.text(max(now - $0, .zero)))" }
        return HTML([row.status.badge, .muted(outage ?? "")])
    }

    private static func clusterCell(_ row: HostRow) -> HTML {
        row.cluster.map { HTML.link(ConsolePath.cluster(row.namespace, $0), $0) } ?? .dash
    }

    private static func systemCell(_ row: HostRow) -> HTML {
        guard let system = row.system else { return .dash }
        return HTML([HTML(text: system), .muted(row.slot.map { " slot \($0.rawValue)" } ?? "")])
    }

    private static func agentCell(_ row: HostRow) -> HTML {
        guard let version = row.agentVersion else { return .dash }
        let isSupported = AgentRelease(version: version, capabilities: []).skew() == .supported
        return HTML([HTML(text: version), .detail(isSupported ? "" : "not supported")])
    }

    private static func labelsCell(_ row: HostRow) -> HTML {
        let labels = LabelLines.lines(of: row.labels)
        guard !labels.isEmpty else { return .dash }
        return .tags(labels.count > 3 ? labels.prefix(2) + ["+\(labels.count - 2)"] : labels)
    }
}

extension HostRow {
    fileprivate func mentions(_ text: String) -> Bool {
        [name, cluster, address].contains { $0?.contains(text) == true }
    }
}
