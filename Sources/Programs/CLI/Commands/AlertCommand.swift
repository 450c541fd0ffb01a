import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Reports
import ResourceClient

/// `corbel alert list`.
struct ListAlerts: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "list", abstract: "List the alerts of clusters, with their causes.",
        discussion: """
            An alert is pending until its problem has lasted for `spec.health.alertAfter` of its cluster. Then it \
            fires, and goes to the project's receivers.

              corbel alert list -A
              corbel alert list shop-1 --history
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "List only the alerts of this cluster.")
    var cluster: String?

    @Flag(name: [.customShort("A"), .customLong("all-namespaces")], help: "List the alerts of all projects.")
    var isForAllProjects = false

    @Flag(name: .customLong("history"), help: "List the latest notifications instead, with the events of updates.")
    var showsHistory = false

    func run(in context: CommandContext) async throws -> Int32 {
        let logs = try await context.connected(options) { connection -> [AlertLog] in
            let (client, namespace) = (connection.client, connection.namespace)
            let all = try await client.list(AlertLog.self, namespace: isForAllProjects ? nil : namespace)
            guard let cluster else { return all }
            // A misspelt name must not look like a healthy cluster.
            let own = all.filter { $0.name == cluster }
            if own.isEmpty { _ = try await client.get(EdgeCluster.key(namespace: namespace, name: cluster)) }
            return own
        }
        let rows = showsHistory ? history(in: logs) : alerts(in: logs)
        if rows.isEmpty, !options.output.isStructured {
            context.progress.event("there are no \(showsHistory ? "notifications" : "alerts")")
            return 0
        }
        let header = ["Cluster", "Name", "State", "Severity", "Age", "Message"]
        let table = TextTable(header, rows.map { $0.cells(now: context.time.now, withNamespace: isForAllProjects) })
        context.terminal.writeResult(options.output.render(["items": .array(rows.map(\.json))], text: table.text))
        return 0
    }

    private func alerts(in logs: [AlertLog]) -> [Row] {
        ClusterAlert.all(in: logs).map { log, alert in
            Row(
                log: log, name: alert.name, state: alert.stateText, severity: alert.severity, time: alert.since,
                message: alert.message)
        }
    }

    private func history(in logs: [AlertLog]) -> [Row] {
        logs.flatMap { log in
            log.notifications.map {
                Row(
                    log: log, name: $0.name, state: $0.state.rawValue, severity: $0.severity, time: $0.time,
                    message: $0.message)
            }
        }
    }

    private struct Row {
        let log: AlertLog
        let name: String
        let state: String
        let severity: ClusterAlert.Severity
        let time: Timestamp?
        let message: String

        var json: JSONValue {
            let fields: [String: String] = [
                "namespace": log.namespace, "cluster": log.name, "name": name, "state": state,
                "severity": severity.rawValue, "time": time?.rfc3339 ?? "", "message": message,
            ]
            return JSONValue(fields)
        }

        func cells(now: Timestamp, withNamespace: Bool) -> [String] {
            let age = time.map { HumanDuration.text(max(now - $0, .zero)) } ?? ""
            let cluster = withNamespace ? "\(log.namespace)/\(log.name)" : log.name
            return [cluster, name, state, severity.rawValue, age, message]
        }
    }
}

/// `corbel alert`.
struct AlertCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "alert", abstract: "List the alerts of clusters.", discussion: "  corbel alert list",
        subcommands: [ListAlerts.self])
}
