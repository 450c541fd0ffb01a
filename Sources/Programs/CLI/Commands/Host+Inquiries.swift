import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration

extension Host {
    struct Logs: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Fetch the logs of a host, to see why it fails.",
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
        @OptionGroup var inquiry: HostInquiryOptions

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
                let inquiry = HostInquiry(inquiry, connection, context)
                let host = try await inquiry.host()
                let request = HostRequest.logs(
                    of: since.duration, id: context.random.uuid(), expires: context.time.now + inquiry.timeout)
                try await inquiry.send(request)
                _ = try await inquiry.wait(for: request, toHave: "sent its logs")
                let logs = try await inquiry.logs(of: host)
                let json: JSONValue = ["host": .string(host.name), "logs": .string(logs)]
                context.terminal.writeResult(options.output.render(json, text: logs))
                return 0
            }
        }
    }

    struct Restart: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Restart the machine of a host, and wait until it is back.",
            discussion: """
                The host is not drained: its pods are down until it is back. It refuses to restart while it applies \
                an update or another task, or if etcd would lose its quorum. Restart the hosts of a control plane one \
                after the other: none of them knows that another one is about to restart.

                A host that is offline restarts once it is back, but not after the timeout, and not if it has \
                restarted in the meantime. Interrupting the command does not withdraw the request.

                  corbel host restart host-1
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var inquiry: HostInquiryOptions

        @Flag(name: .customLong("no-wait"), help: "Return at once instead of waiting until the host is back.")
        var doesNotWait = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let inquiry = HostInquiry(inquiry, connection, context)
                var host = try await inquiry.host()
                guard let boot = Self.boot(of: host) else {
                    throw CommandFailure(
                        "\(host.name) has not reported its boot yet",
                        hint: "it does so when its corbel-agent starts; repeat the command in a minute")
                }
                let request = HostRequest.restart(
                    endingBoot: boot, id: context.random.uuid(), expires: context.time.now + inquiry.timeout)
                try await inquiry.send(request)
                if !doesNotWait {
                    host = try await inquiry.wait(for: request, toHave: "restarted") { Self.boot(of: $0) != boot }
                    if Self.boot(of: host) == boot, let reason = host.request(.restart)?.answer {
                        throw CommandFailure("\(host.name) does not restart: \(reason)")
                    }
                }
                let text = "edgehost.corbel.dev/\(host.name) \(doesNotWait ? "asked to restart" : "restarted")\n"
                context.terminal.writeResult(options.output.render(host.shown, text: text))
                return 0
            }
        }

        private static func boot(of host: EdgeHost) -> String? { host.json["status", "bootID"]?.stringValue }
    }
}
