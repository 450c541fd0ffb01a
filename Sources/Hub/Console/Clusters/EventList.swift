import CorbelAPI
import HTML
import WebUI

/// The newest of some events, as the pages of clusters and of hosts show them.
struct EventList {
    fileprivate static let limit = 100

    let events: [Event]
    /// Says which events are missing.
    let note: String
    let now: Timestamp

    var card: HTML {
        let rows = events.sorted { $0.sortKey > $1.sortKey }.prefix(Self.limit).map(row)
        guard !rows.isEmpty else { return .card { HTML.emptyState("No recent events", note, icon: .activity) } }
        return .card("Events", subtitle: note) { HTML.table(["Last seen", "Event", "Object", "Message"], rows) }
    }

    private func row(_ event: Event) -> [HTML] {
        func text(_ path: String...) -> String { event.json[path: path]?.stringValue ?? "" }
        let count = event.json["count"]?.intValue ?? 1
        return [
            HTML([.ago(event.lastSeen, now: now), .detail(count > 1 ? "\(count) times" : "")]),
            text("type") == "Warning" ? .badge(text("reason"), .warning) : HTML(text: text("reason")),
            HTML([HTML(text: text("involvedObject", "name")), .detail(text("involvedObject", "kind"))]),
            .prose(text("message")),
        ]
    }
}

extension Event {
    fileprivate var lastSeen: Timestamp? {
        json["lastTimestamp"]?.stringValue.flatMap(Timestamp.init(rfc3339:)) ?? creationTimestamp
    }

    fileprivate var sortKey: Timestamp { lastSeen ?? Timestamp(seconds: 0) }
}

extension PageContext {
    /// Returns the events of the objects with these names. A host may have the name of a cluster, so the events are
    /// either those of hosts or those of all other kinds.
    func events(about names: [String], in project: String, ofHosts: Bool = false) async throws -> [Event] {
        let kind = "involvedObject.kind\(ofHosts ? "=" : "!=")\(EdgeHost.definition.kind)"
        var events: [Event] = []
        for name in names {
            let fields = "involvedObject.name=\(name),\(kind)"
            events += try await list(Event.self, in: project, fields: fields, limit: EventList.limit)
        }
        return events
    }
}
