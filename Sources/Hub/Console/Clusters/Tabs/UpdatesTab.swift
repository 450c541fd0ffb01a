import CorbelAPI
import HTML
import WebUI

/// The updates that the hub has kept of a cluster, newest first.
enum UpdatesTab {
    static func page(_ context: PageContext) async throws -> any Page {
        let cluster = try await ClusterDetails(context)
        let updates = try await context.updates(of: cluster.object)
        let text = "When the cluster's profiles or variables change, an update appears here and waits for approval."
        let table = HTML.table(
            updates.sorted { $0.order > $1.order }, query: context.query, id: { $0.name },
            empty: .emptyState("No updates yet", text, icon: .history), columns: columns(now: context.now))
        return cluster.page { HTML.card { table } }
    }

    private static func columns(now: Timestamp) -> [TableColumn<ClusterUpdate>] {
        [
            TableColumn("Update") { HTML([.link(ConsolePath.update($0), $0.title), .detail($0.name)]) },
            TableColumn("Author") { HTML.value($0.author) },
            TableColumn("State") { DisplayStatus($0).badge },
            TableColumn("Impact") { $0.plan.impact.rawValue },
            TableColumn("Created") { HTML.ago($0.creationTimestamp, now: now) },
        ]
    }
}
