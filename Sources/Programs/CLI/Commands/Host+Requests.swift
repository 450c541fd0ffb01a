import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import Reports

extension Host {
    struct Logs: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetch the logs of a host.",
            discussion: """
                The host sends the journals of its agent, kubelet, containerd and kernel, the logs of etcd and the API \
                server, its failed services, disks, addresses and boots, and the state of its slots. They come through \
                the hub, so this also works while Kubernetes is down, and for hosts without a cluster. Credentials \
                in a known form are masked, but treat the logs as confidential.

                  corbel host logs host-1
                  corbel host logs host-1 --since 10m > host-1.log
                """)

        private static let periods: ClosedRange<Duration> = .seconds(1)...(.seconds(30 * 86_400))

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: HostCommandOptions

        @Option(
            help: ArgumentHelp("How far back the journals go, such as 10m or 1d. (default: 1h)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var since = DurationArgument(.seconds(3600))

        func validate() throws {
            guard Self.periods.contains(since.duration) else {
                throw ValidationError("--since: \(since) is not between 1s and 30d")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = HostCommandClient(target, connection, context)
                let host = try await client.host()
                let request = HostRequest.logs(
                    of: since.duration, id: context.random.uuid(), expires: context.time.now + client.timeout)
                try await client.send(request)
                _ = try await client.wait(for: request, toHave: "sent its logs")
                let logs = try await client.logs(of: host)
                let json: JSONValue = ["host": .string(host.name), "logs": .string(logs)]
                context.terminal.writeResult(options.output.render(json, text: logs))
                return 0
            }
        }
    }
}
