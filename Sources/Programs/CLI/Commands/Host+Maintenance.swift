import ArgumentParser
import CorbelAPI
import KubeClient
import Reports
import ResourceClient

extension Host {
    struct Maintain: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Start or end the maintenance of hosts.",
            discussion: """
                A host in maintenance joins no cluster, is skipped by updates, and is not replaced by a spare. It is \
                not drained. An update that has already started on the host finishes there first; the command warns \
                if that may be the case.

                Power off only one control-plane host of a cluster at a time: without a majority of them, the \
                cluster's API does not respond. End the maintenance once the machine is back and its node is Ready: \
                if it is still off, a spare may replace it at once.

                  corbel host maintain host-1 host-2
                  corbel host maintain host-1 host-2 --end
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The hosts.", completion: .hosts)
        var names: [String]

        @Flag(help: "End the maintenance.")
        var end = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let changed = try await ChangedHosts(names, connection) { host in
                    host.isInMaintenance == !end ? nil : EdgeHost.mergePatch { $0.isInMaintenance = !end }
                }
                changed.show(end ? "no longer in maintenance" : "in maintenance", options.output, context.terminal)
                for cluster in Set(changed.hosts.compactMap(\.consumerCluster)).sorted() {
                    let hosts = changed.hosts.filter { $0.consumerCluster == cluster }
                    try await warn(about: hosts.map(\.name), in: cluster, connection, context)
                }
                return changed.finish(context.terminal)
            }
        }

        /// Warns about updates that may still disrupt `hosts`. The site receives the change with a delay, so an update
        /// may start on a host after this command has returned.
        private func warn(
            about hosts: [String], in name: String, _ connection: Connection, _ context: CommandContext
        ) async throws {
            let (client, namespace, progress) = (connection.client, connection.namespace, context.progress)
            do {
                let found = try await client.find(EdgeCluster.self, namespace: namespace, name: name)
                guard let cluster = found else { return }
                if cluster.isSiteUnreachable {
                    progress.event("the site of \(name) is unreachable; the change takes effect when it reconnects")
                }
                guard !end else { return }
                let updates = try await client.find(
                    ClusterUpdate.self, namespace: namespace, names: cluster.openUpdates)
                for update in updates where update.mayBeUnderWay {
                    progress.event(
                        "\(update.name) may have started on \(hosts.joined(separator: ", ")); before you power off, "
                            + "check with `corbel rollout status \(update.name) -n \(namespace) --no-wait`")
                }
            } catch let error as StatusError where error.reason == .forbidden {
                // Not every user who may change hosts may read clusters.
                progress.event("cannot see whether an update of \(name) is in progress: \(error.message)")
            }
        }
    }
}
