import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import KubeClient
import Operations
import Reports
import ResourceClient

extension ClusterCommand {
    struct Shutdown: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Stop a site in order, and switch off all its hosts.",
            discussion: """
                \(SiteShutdown.consequences.joined(separator: " "))

                Without the hub, run `corbel-agent shutdown` on a control-plane host.

                  corbel cluster shutdown shop-1 --back-in 3d
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"), completion: .clusters)
        var name: String

        @Option(
            help: ArgumentHelp(
                "The time after which all hosts are off: 1m to 2h. (default: 5m)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var timeout = DurationArgument(SiteShutdown.usualTimeout)

        @Option(
            help: ArgumentHelp("The time after which the hub raises an alert. (default: 1d)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var backIn = DurationArgument(SiteShutdown.usualAbsence)

        @Flag(name: .shortAndLong, help: "Do not ask for confirmation.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            _ = try shutdown(at: context.time.now)
            return try await context.connected(options) { connection in
                let key = EdgeCluster.key(namespace: connection.namespace, name: name)
                let cluster = EdgeCluster(try await connection.client.get(key))
                let host = try await connection.client.shutdownHost(of: cluster)
                try await confirm(cluster, context)
                let request = HostRequest.shutdown(
                    try shutdown(at: context.time.now), endingBoot: try host.bootToEnd(), id: context.random.uuid())
                let client = HostCommandClient(host: host.name, timeout: .seconds(120), connection, context)
                try await client.send(request)
                let response =
                    try await client.wait(for: request, toHave: "responded").request(.shutdown)?.response ?? ""
                guard response.isEmpty else { throw UserFacingError("\(host.name) rejected the shutdown: \(response)") }
                // If the site's last report gets lost, the hub notices only when the heartbeats are overdue.
                let waiter = ObjectWaiter(
                    client: connection.client, time: context.time, progress: context.progress,
                    timeout: timeout.duration + .seconds(300), awaited: "shut down")
                let after = try await waiter.wait(for: key) { object -> EdgeCluster? in
                    guard let cluster = object.map({ EdgeCluster($0) }), let stage = cluster.shutdown?.stage else {
                        return nil
                    }
                    context.progress.event("\(name) is in the stage \(stage.rawValue)")
                    return cluster.isSiteUnreachable ? cluster : nil
                }
                context.report("is switching off", after, options.output)
                return 0
            }
        }

        private func shutdown(at now: Timestamp) throws -> SiteShutdown {
            try SiteShutdown(timeout: timeout.duration, backIn: backIn.duration, now: now)
        }

        private func confirm(_ cluster: EdgeCluster, _ context: CommandContext) async throws {
            let title = "Within \(timeout), these hosts are off: \(cluster.members.joined(separator: ", "))\n"
            context.terminal.writeProgress(title + SiteShutdown.consequences.map { "    \($0)\n" }.joined())
            if yes { return }
            guard context.terminal.isInteractive, try await context.confirm("Shut down \(name)?") else {
                throw UserFacingError("nothing was changed", hint: "pass --yes to shut down without a question")
            }
        }
    }
}
