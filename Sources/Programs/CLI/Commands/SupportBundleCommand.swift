import ArgumentParser
import CorbelAPI
import Diagnostics
import Effects

/// `corbel cluster support-bundle`.
struct SupportBundleCommand: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "support-bundle",
        abstract: "Collect the state of a cluster at the hub, at its site and on its hosts into one archive.",
        discussion: """
            The archive has the cluster's objects and events at the hub, the nodes, workloads and events of its site, \
            and the logs of up to \(SupportBundle.hostLimit) hosts. Whatever cannot be reached is left out, with a \
            warning. It has no Secrets, values, manifests, variables or user data, and credentials in logs are masked.

              corbel cluster support-bundle site
              corbel cluster support-bundle site --since 1d --out site.tar
            """)

    private static let periods: ClosedRange<Duration> = .seconds(1)...(.seconds(30 * 86_400))
    /// The responses have to be read before their requests expire.
    private static let timeouts: ClosedRange<Duration> = .seconds(1)...(.seconds(600))
    private static let pollInterval = Duration.seconds(2)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The cluster.", completion: .clusters)
    var cluster: String

    @Option(
        help: ArgumentHelp("The file to write. (default: CLUSTER-support-TIME.tar)", valueName: "file"),
        completion: .file())
    var out: String?

    @Option(
        help: ArgumentHelp("How far back the journals go, such as 10m or 1d. (default: 1h)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var since = DurationArgument(.seconds(3600))

    @Option(
        help: ArgumentHelp("How long to wait for the hosts, up to 10m. (default: 3m)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var timeout = DurationArgument(.seconds(180))

    func validate() throws {
        guard Self.periods.contains(since.duration) else {
            throw ValidationError("--since: \(since) is not between 1s and 30d")
        }
        guard Self.timeouts.contains(timeout.duration) else {
            throw ValidationError("--timeout: \(timeout) is not between 1s and 10m")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let bundle = try await collect(connection, context)
            let archive = try await SupportArchive(bundle, hub: connection.administration)
            let file = out ?? archive.fileName
            try await context.files.writeDurably(context.absolute(file), archive.bytes, mode: 0o600)
            for part in archive.missing { context.progress.event("warning: missing: \(part)") }
            let json: JSONValue = ["file": .string(file), "missing": JSONValue(archive.missing)]
            context.terminal.writeResult(options.output.render(json, text: "\(file)\n"))
        }
        return 0
    }

    /// Sends the requests, and returns the bundle once the hosts have responded or the time is up.
    private func collect(_ connection: Connection, _ context: CommandContext) async throws -> SupportBundle {
        let key = EdgeCluster.key(namespace: connection.namespace, name: cluster)
        func read() async throws -> SupportBundle {
            try await SupportBundle(of: key, client: connection.client, now: context.time.now)
        }
        let first = try await read()
        do {
            try await first.request(since: since.duration, random: context.random)
        } catch let error as StatusError where error.reason == .forbidden {
            context.progress.event("warning: cannot ask the hosts: \(error.message)")
            return first
        }
        let deadline = context.time.uptime + timeout.duration
        while true {
            let bundle = try await read()
            let pending = bundle.parts.filter { $0.state == .pending }.map(\.path)
            if pending.isEmpty || context.time.uptime >= deadline { return bundle }
            context.progress.status("waiting for \(pending.joined(separator: ", "))")
            try await context.time.sleep(for: Self.pollInterval)
        }
    }
}
