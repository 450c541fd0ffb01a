import CorbelAPI
import HTML
import WebUI

/// The events of a cluster and of its recent updates, and the cluster's conditions.
enum EventsTab {
    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let object = cluster.object
        // An update has the name of the revision that it leads to.
        let subjects = Set([object.name] + cluster.updates.map(\.name) + [object.currentRevision].compactMap(\.self))
        let events = try await context.events(about: subjects.sorted(), in: object.namespace)
        let note =
            "The hub keeps events for an hour. History has the last 30 days, and Workloads has the events of pods."
        let table = EventList(events: events, note: note, now: context.now).card
        let conditions = object.conditions.map { row($0, now: context.now) }
        return cluster.page {
            table
            if !conditions.isEmpty {
                HTML.card("Conditions") { HTML.table(["Condition", "Status", "Reason", "Last change"], conditions) }
            }
        }
    }

    private static func row(_ condition: Condition, now: Timestamp) -> [HTML] {
        [
            HTML(text: "\(condition.type)"), HTML(text: condition.status.rawValue),
            HTML([HTML(text: "\(condition.reason)"), .detail(condition.message)]),
            .ago(condition.lastTransitionTime, now: now),
        ]
    }
}
