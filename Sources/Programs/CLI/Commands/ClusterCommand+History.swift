import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import ResourceClient

/// `corbel cluster history`.
struct ClusterHistory: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "history",
        abstract: "Print the updates, alerts, reboots, link outages and people's actions of a cluster.",
        discussion: """
            The hub keeps 30 days. What a site has recorded while it was cut off appears when its link is back.
              corbel cluster history shop-1 --since 12h
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The cluster.", completion: .clusters)
    var cluster: String

    @OptionGroup var period: PeriodOptions

    func run(in context: CommandContext) async throws -> Int32 {
        let (since, until) = try period.bounds(now: context.time.now)
        let timeline = try await context.connected(options) { connection -> Timeline? in
            // A misspelt name must not look like a quiet cluster.
            _ = try await connection.client.get(EdgeCluster.key(namespace: connection.namespace, name: cluster))
            let stored = try await connection.client.find(Timeline.self, namespace: connection.namespace, name: cluster)
            guard let stored else { return nil }
            return try await connection.registry.completed(stored, now: context.time.now)
        }
        if timeline?.archiveDigest != nil {
            context.progress.event("older events are left out: the hub's registry lacks them, or you may not read it")
        }
        let events = (timeline?.events ?? []).filter { $0.time.map { since ?? $0 <= $0 && $0 <= until ?? $0 } == true }
        if events.isEmpty, timeline?.archiveDigest == nil {
            context.progress.event("nothing has happened in this period")
        }
        let rows = events.map { [$0.time?.rfc3339 ?? "", $0.category.rawValue, $0.host ?? "", $0.message] }
        let text = events.isEmpty ? "" : TextTable(["Time", "Category", "Host", "Event"], rows).text
        context.terminal.writeResult(options.output.render(["items": .array(events.map(\.json))], text: text))
        return 0
    }
}
