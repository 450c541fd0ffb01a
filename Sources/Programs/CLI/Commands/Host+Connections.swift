import ArgumentParser
import CorbelAPI
import Effects
import HubSync
import KubeClient
import Operations
import Reports

extension Host {
    struct Shell: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Open a root shell on a host.",
            discussion: """
                The shell goes through the hub, so it also works while Kubernetes is down. The hub records it, and \
                ends it after `spec.hostShell.timeLimitMinutes` of the cluster. You need the role admin or \
                host-shell, and the cluster needs `spec.hostShell.enabled: true`.

                The shell is for people, not for scripts: its output is that of a terminal, and its exit code is not \
                passed on.
                  corbel host shell host-1
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The host.", completion: .hosts)
        var host: String

        var endsByInterrupt: Bool { true }

        func validate() throws {
            guard !options.output.isStructured else { throw ValidationError("--output: a shell has no other format") }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let shell = try await connection.connect(to: "shell", of: host, [], context)
                try await RawTerminal.attach(to: shell, time: context.time)
            }
            return 0
        }
    }

    struct Journal: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print or follow the journal of a host.",
            discussion: """
                The lines come through the hub, so this also works while Kubernetes is down. Credentials in a known \
                form are masked. To fetch all logs at once, also from a host that is offline now, use \
                `corbel host logs`.
                  corbel host journal host-1 --unit kubelet --follow
                  corbel host journal host-1 --boot -1 --unit kernel
                  corbel host journal host-1 --since 2h --until 1h --grep error
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The host.", completion: .hosts)
        var host: String

        @Option(name: [.short, .long], help: "Only the lines of this unit, or of the `kernel`.")
        var unit: String?

        @Option(
            parsing: .unconditional, help: "Only the lines of one boot: 0 for the current one, -1 for the one before.")
        var boot: Int?

        @OptionGroup var period: PeriodOptions

        @Option(help: ArgumentHelp("Only the lines that contain this text, in any case.", valueName: "text"))
        var grep: String?

        @Option(help: ArgumentHelp("How many of the last lines to print, up to 10000.", valueName: "count"))
        var lines = 500

        @Flag(name: [.short, .long], help: "Keep printing new lines until Ctrl-C.")
        var follow = false

        var endsByInterrupt: Bool { follow }

        func run(in context: CommandContext) async throws -> Int32 {
            let (since, until) = try period.bounds(now: context.time.now)
            let given: [String: String?] = [
                "unit": unit, "boot": boot.map { "\($0)" }, "since": since?.rfc3339, "until": until?.rfc3339,
                "search": grep, "lines": "\(lines)", "follow": "\(follow)",
            ]
            let query = try JournalQuery { given[$0] ?? nil }
            try await context.connected(options) { connection in
                var (rest, isEmpty) = ([UInt8](), true)
                for try await chunk in try await connection.connect(to: "journal", of: host, query.parameters, context)
                    .received
                {
                    let parts = (rest + chunk).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
                    rest = Array(parts.last?.prefix(1 << 20) ?? [])
                    for line in parts.dropLast().map({ String(repairing: $0) }) {
                        // A line of the journal starts with its time.
                        if line.hasPrefix("journalctl: ") { throw UserFacingError(line) }
                        isEmpty = false
                        context.terminal.writeResult(options.output.render(["line": .string(line)], text: line + "\n"))
                    }
                    if context.terminal.isOutputClosed { return }
                }
                try Task.checkCancellation()
                if follow {
                    throw UserFacingError("the connection to \(host) has ended", hint: "run the command again")
                }
                if isEmpty { context.progress.event("no lines match; check the name of the unit, and the times") }
            }
            return 0
        }
    }
}

extension Connection {
    func connect(
        to service: String, of host: String, _ parameters: [(name: String, value: String)], _ context: CommandContext
    ) async throws -> ByteConnection {
        context.progress.status("… connecting to \(host)")
        defer { context.progress.end() }
        let path = GatewayPath.host(EdgeHost.key(namespace: namespace, name: host), service)
        return try await client.connect(.user, at: path, parameters: parameters, id: context.random.uuid())
    }
}
