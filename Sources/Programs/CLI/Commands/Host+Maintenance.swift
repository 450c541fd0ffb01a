import ArgumentParser
import CorbelAPI
import KubeClient
import Reports
import ResourceClient

extension Host {
    struct Maintain: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Put hosts into maintenance before you work on their machines, and end it afterwards.",
            discussion: """
                A host in maintenance is left alone: it joins no cluster, no update changes or restarts it, and no \
                spare replaces it. Its pods stay on it. An update that has already begun on the host finishes there \
                first; if there may be one, the command names it.

                Switch off only one control-plane host of a cluster at a time: without a majority of them, the \
                cluster's API does not respond. End the maintenance once the machine is back and its node is Ready: \
                if it is still off, a spare may replace it at once.

                  corbel host maintain host-1 host-2
                  corbel host maintain host-1 host-2 --end
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The hosts.")
        var names: [String]

        @Flag(help: "End the maintenance.")
        var end = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let changed = try await ChangedHosts(names, connection) { host in
                    host.isInMaintenance == !end ? nil : ["spec": ["maintenance": .bool(!end)]]
                }
                changed.show(end ? "no longer in maintenance" : "in maintenance", options.output, context.terminal)
                for cluster in Set(changed.hosts.compactMap(\.consumerCluster)).sorted() {
                    let hosts = changed.hosts.filter { $0.consumerCluster == cluster }
                    try await tell(of: hosts.map(\.name), in: cluster, connection, context)
                }
                return changed.finish(context.terminal)
            }
        }

        /// Reports what could still happen to hosts of a cluster. Their site learns of the maintenance a moment later,
        /// so only the update itself shows whether it has begun on them.
        private func tell(
            of hosts: [String], in name: String, _ connection: Connection, _ context: CommandContext
        ) async throws {
            let (client, namespace, progress) = (connection.client, connection.namespace, context.progress)
            do {
                let found = try await client.find(EdgeCluster.self, namespace: namespace, name: name)
                guard let cluster = found else { return }
                if SiteContact(cluster, hosts: []).isSilent {
                    progress.event("the site of \(name) is unreachable, and learns of this once it is reachable again")
                }
                guard !end else { return }
                let updates = try await client.find(
                    ClusterUpdate.self, namespace: namespace, names: cluster.openUpdates)
                for update in updates where update.mayBeUnderWay {
                    progress.event(
                        "the update \(update.name) leaves \(hosts.joined(separator: ", ")) alone, or finishes there "
                            + "first if it has begun: before you switch a machine off, check with `corbel rollout "
                            + "status \(update.name) -n \(namespace) --no-wait`")
                }
            } catch let error as StatusError where error.reason == .forbidden {
                // Not every user who may change hosts may read clusters.
                progress.event("cannot see whether an update of \(name) is in progress: \(error.message)")
            }
        }
    }
}
