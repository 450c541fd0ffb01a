import ArgumentParser
import CorbelAPI
import KubeClient
import Reports
import ResourceClient
import Revisions

extension Host {
    struct Maintain: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start or end the maintenance of hosts.",
            discussion: """
                The command shows its plan, and waits until the site has drained the hosts. They can then be switched \
                off. Each waits for its turn, and counts against the disruption budget of its pool.

                Updates wait for a host in maintenance. It raises no alert for 30 days, and is neither fenced \
                nor replaced. End the maintenance once the machine is back: the site then uncordons its node.

                  corbel host maintain host-1
                  corbel host maintain host-1 --end
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The hosts.", completion: .hosts)
        var names: [String]

        @Flag(help: "End the maintenance.")
        var end = false

        @OptionGroup var disruption: DisruptionOptions

        func validate() throws {
            if end, disruption.dryRun { throw ValidationError("--end has no plan that --dry-run could show") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let hosts =
                    end
                    ? []
                    : try await connection.client.find(EdgeHost.self, namespace: connection.namespace, names: names)
                let plans = try await disruption.showPlans(of: hosts, options.output, connection, context)
                if disruption.dryRun { return 0 }
                if !plans.isEmpty { try await disruption.confirm("Drain \(names.joined(separator: ", "))?", context) }
                let changed = try await ChangedHosts(names, connection) { host in
                    host.isInMaintenance == !end ? nil : EdgeHost.mergePatch { $0.isInMaintenance = !end }
                }
                let drained = disruption.doesNotWait ? [] : plans.filter(\.isDrainSupported).map(\.host)
                for host in changed.hosts where drained.contains(host.name) {
                    try await awaitDrain(of: host, connection, context)
                }
                changed.show(end ? "no longer in maintenance" : "in maintenance", options.output, context.terminal)
                return changed.finish(context.terminal)
            }
        }

        private func awaitDrain(of host: EdgeHost, _ connection: Connection, _ context: CommandContext) async throws {
            try await disruption.follow(host, toHave: "drained \(host.name)", connection, context) {
                requests, cluster in
                if cluster.reportedHealth != nil {
                    context.progress.event("\(host.name) is not drained until the site of \(cluster.name) works again")
                    return true
                }
                guard requests.contains(where: \.keepsHostOut) else { return false }
                context.progress.event("\(host.name) can be switched off")
                return true
            }
        }
    }
}
