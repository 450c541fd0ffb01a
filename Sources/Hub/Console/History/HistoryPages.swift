import CorbelAPI
import HTML
import Operations
import Planning
import Revisions
import WebUI

/// The timeline of a cluster and the usage of its hosts. The hub has both, so they also show while a site is offline.
enum HistoryPages {
    static let routes: [Route] = [
        .page("/clusters/:project/:name/history", cluster), .page("/hosts/:project/:name/history", host),
    ]

    /// More lines in a graph cannot be told apart.
    private static let hostLimit = 12
    private static let periods = [
        Choice("1", "Last 24 hours"), Choice("7", "Last 7 days"), Choice("30", "Last 30 days"),
    ]

    private static func cluster(_ context: PageContext) async throws -> any Page {
        let details = try await ClusterDetails(context)
        let (cluster, names) = (details.object, details.hosts.map(\.name))
        let content = try await history(of: Array(names.prefix(hostLimit)), cluster: cluster.name, context) { _ in true
        }
        let note = "The graphs show the first \(hostLimit) hosts. The page of each host has its own."
        let timeline = try await context.find(Timeline.self, in: cluster.namespace, name: cluster.name)
        return details.page {
            HTML.stack {
                if names.count > hostLimit { HTML.notice(note) }
                content
                traffic(timeline?.traffic ?? [], of: cluster)
            }
        }
    }

    private static func traffic(_ months: [MonthlyTraffic], of cluster: EdgeCluster) -> HTML {
        let limit = cluster.downloadRate.map { " Downloads of images are limited to \($0) kbit/s." } ?? ""
        let rows = months.reversed().map { month -> [HTML] in
            let bytes = [month.downloaded, month.uploaded, month.downloaded + month.uploaded]
            return ([month.month] + bytes.map { ByteCount.text($0) }).map { HTML(text: $0) }
        }
        return .card("Traffic", subtitle: "Between the site and the hub, without the headers of TCP and IP." + limit) {
            if rows.isEmpty {
                HTML.paragraph("Nothing has been recorded yet. The traffic of an idle site is added every six hours.")
            } else {
                HTML.table(["Month (UTC)", "Downloaded", "Uploaded", "Total"], rows)
            }
        }
    }

    private static func host(_ context: PageContext) async throws -> any Page {
        let frame = try await HostFrame(context)
        let name = frame.host.name
        let content = try await history(of: [name], cluster: frame.host.consumerCluster, context) { event in
            event.host == name || event.message.split { " :,".contains($0) }.contains(name[...])
        }
        return frame.tab { content }
    }

    private static func history(
        of hosts: [String], cluster: String?, _ context: PageContext, including: (TimelineEvent) -> Bool
    ) async throws -> HTML {
        let (project, query) = (context.parameter("project"), context.query)
        let days = periods.first { $0.value == query["days"] }.flatMap { Int($0.value) } ?? 1
        var usage: [UsageHistory] = []
        for history in try await context.find(UsageHistory.self, in: project, names: hosts) {
            usage.append(try await context.registry.completed(history, now: context.now))
        }
        var timeline = try await context.find(Timeline.self, in: project, name: cluster ?? "")
        if let stored = timeline { timeline = try await context.registry.completed(stored, now: context.now) }
        let isIncomplete = timeline?.archiveDigest != nil || usage.contains { $0.archiveDigest != nil }
        let events = (timeline?.events ?? []).reversed().filter { event in
            including(event) && event.time.map { context.now - $0 <= .seconds(days * 86_400) } == true
                && [nil, event.category.rawValue].contains(query["category"])
                && "\(event.host ?? "") \(event.message)".matches(search: query.search)
        }
        let categories = TimelineEvent.Category.allCases.map { Choice($0.rawValue) }
        let empty = HTML.paragraph("Nothing of this kind has happened in this period.")
        return HTML.stack {
            HTML.filterBar(query, search: "Search the timeline") {
                HTML([.choice(query, "days", "Period", periods), .filter(query, "category", "Category", categories)])
            }
            if isIncomplete {
                HTML.notice("Only the last day is shown: the hub's registry lacks the archive, or you may not read it.")
            }
            UsageCharts(histories: usage, days: days, now: context.now).card
            HTML.card("Timeline") {
                HTML.table(events, query: query, empty: empty, columns: columns(in: project))
            }
        }
    }

    private static func columns(in project: String) -> [TableColumn<TimelineEvent>] {
        let tone = { (event: TimelineEvent) -> Tone in
            event.severity == .critical ? .danger : event.severity == .warning ? .warning : .neutral
        }
        return [
            TableColumn("Time") { event in HTML("span", .class("instant")) { event.time?.dateAndTime ?? "" } },
            TableColumn("Category") { HTML.badge($0.category.rawValue, tone($0)) },
            TableColumn("Event") { HTML.prose($0.message) },
            TableColumn("Recorded by") {
                $0.host.map { HTML.link(ConsolePath.host(project, $0), $0) } ?? .muted("Hub")
            },
        ]
    }
}
