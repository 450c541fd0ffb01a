import APIServer
import CorbelAPI
import HTML
import Reports
import WebUI

/// What the pages about a site's workloads share.
struct WorkloadFrame: Sendable {
    let details: ClusterDetails
    let site: SiteClient
    /// Whether the user is an administrator at the site.
    let mayChange: Bool
    private let path: String

    var cluster: EdgeCluster { details.object }

    init(_ context: PageContext) async throws {
        details = try await ClusterDetails(context)
        site = SiteClient(of: details.object, context)
        mayChange = await KubeconfigForm.roles(for: details.object, context).contains(.admin)
        path = context.request.path
    }

    /// Returns one of the views of the tab Workloads.
    func tab(_ content: () async throws -> HTML) async throws -> any Page {
        let views = [("Virtual machines", "virtual-machines"), ("Web services", "services")]
        let links =
            [PageLink("Layers and namespaces", ConsolePath.workloads(of: cluster))]
            + views.map { PageLink($0, ConsolePath.workloads(of: cluster, $1)) }
        let content = try await fromSite(content)
        return details.page { HTML([.tabs(links, current: path), site.notices, content]) }
    }

    /// Returns a page below that tab.
    ///
    /// - Parameter within: The namespace whose page is above this one.
    func page(_ title: String, subtitle: String = "", within namespace: String? = nil, content: HTML) -> BasicPage {
        var links = [PageLink(to: cluster), PageLink("Workloads", ConsolePath.workloads(of: cluster))]
        if let namespace {
            links.append(PageLink(namespace, ConsolePath.workloads(of: cluster, "namespaces", namespace)))
        }
        return BasicPage(title, section: .fleet, breadcrumbs: links, subtitle: subtitle) {
            HTML([site.notices, content])
        }
    }

    /// Creates the card of the workloads that the site has last reported. It needs no connection to the site.
    func reportedWorkloads(in layers: [LayerStatus]) -> HTML {
        guard layers.contains(where: { !$0.workloads.isEmpty }) else { return HTML() }
        let subtitle = details.site.isUnreachable ? "From the site's last report." : ""
        return .card("Workloads of the layers", subtitle: subtitle) { Causes.table(ofWorkloadsIn: layers, of: cluster) }
    }

    /// Returns content that is read from the site, or why it cannot be read.
    func fromSite(otherwise fallback: HTML = HTML(), _ content: () async throws -> HTML) async throws -> HTML {
        guard cluster.isAtSite else {
            return .notice("The site shows its workloads once the cluster has been created.")
        }
        do {
            return try await content()
        } catch let error as StatusError where error.isTransient || error.reason == .forbidden {
            let title = error.isTransient ? "The site cannot be read now" : "You may not read this at the site"
            return HTML([.notice(error.message.asSentence, .warning, title: title), fallback])
        }
    }

    /// Creates the table of a tree.
    ///
    /// - Parameter note: Returns what else there is to say about an object.
    func table(_ rows: [WorkloadTree.Row], note: @escaping (ObjectKey) -> HTML = { _ in HTML() }) -> HTML {
        let pod = { (row: WorkloadTree.Row) in row.object.hasKind(Pod.groupKind) ? Pod(row.object) : nil }
        let columns: [TableColumn<WorkloadTree.Row>] = [
            TableColumn("Name") { row in
                HTML("span", row.depth > 0 ? .class("branch depth-\(row.depth)") : nil) {
                    HTML([link(to: row.object.key), .detail(row.object.kind)])
                }
            },
            TableColumn("State") { HTML([WorkloadState(of: $0.object).html, note($0.object.key)]) },
            TableColumn("Restarts") { HTML.value(pod($0).map { "\($0.restarts)" }) },
            TableColumn("Host") { host(pod($0)?.nodeName) },
            TableColumn("Created") { HTML.ago($0.object.creationTimestamp, now: details.now) },
        ]
        return .table(rows, id: \.object.uid, empty: .paragraph("There are no workloads here."), columns: columns)
    }

    func link(to key: ObjectKey) -> HTML {
        ConsolePath.workload(key, of: cluster).map { HTML.link($0, key.name) } ?? HTML(text: key.name)
    }

    func host(_ node: String?) -> HTML { node.map { HTML.link(ConsolePath.host(cluster.namespace, $0), $0) } ?? .dash }

    /// Creates the card of the latest events.
    func card(of events: [Event]) -> HTML {
        let time = { (event: Event) -> Timestamp? in
            let texts = [
                event.json["series", "lastObservedTime"], event.json["lastTimestamp"], event.json["eventTime"],
            ]
            return texts.lazy.compactMap { $0?.stringValue.flatMap(Timestamp.init(rfc3339:)) }.first
        }
        let timed = events.map { (event: $0.json, time: time($0) ?? $0.creationTimestamp ?? details.now) }
        let rows = timed.sorted { $0.time > $1.time }.prefix(30).map { event, time -> [HTML] in
            let text = { (value: JSONValue?) in String((value?.stringValue ?? "").prefix(600)) }
            let count = event["count"]?.intValue ?? 1
            return [
                .badge(text(event["reason"]), event["type"] == "Warning" ? .warning : .neutral),
                HTML([
                    HTML(text: text(event["message"])),
                    .detail("\(text(event["involvedObject", "kind"])) \(text(event["involvedObject", "name"]))"),
                ]),
                HTML([.ago(time, now: details.now), .detail(count > 1 ? "\(count) times" : "")]),
            ]
        }
        return .card("Events", subtitle: "The site keeps events for an hour.") {
            rows.isEmpty ? HTML.paragraph("There are none.") : HTML.table(["Reason", "Message", "Last seen"], rows)
        }
    }

    /// Creates the card of the events about the objects of a tree.
    func card(of events: [Event], about rows: [WorkloadTree.Row]) -> HTML {
        let uids = Set(rows.map(\.object.uid))
        return card(of: events.filter { uids.contains($0.json["involvedObject", "uid"]?.stringValue ?? "") })
    }
}

extension WorkloadState {
    var status: DisplayStatus {
        let tone: Tone =
            switch level {
            case .failing: .danger
            case .pending: .progress
            case .healthy: .success
            case .idle: .neutral
            }
        return DisplayStatus(tone, label)
    }

    var html: HTML { HTML([status.badge, .detail(detail)]) }
}
