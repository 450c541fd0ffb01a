import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import RegistryClient
import Reports
import ResourceClient
import Revisions

extension ClusterCommand {
    /// `corbel cluster move`.
    struct Move: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Hand a running cluster to another hub, without restarting a workload.",
            discussion: """
                The cluster takes its hosts, profiles, packs, Secrets, history, snapshots and content along, into the \
                project of the same name. You need the role cluster-admin at both hubs.

                The move does not continue without the command, but you can interrupt it at any time and run it \
                again. Hosts that are offline follow later; run it once more then, to clean up the source hub.

                  corbel cluster move site --to-kubeconfig central.kubeconfig --dry-run
                  corbel cluster move site --to-kubeconfig central.kubeconfig
                  corbel cluster move site --abort
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: ArgumentHelp("The cluster.", valueName: "cluster"), completion: .clusters)
        var name: String

        @Option(help: ArgumentHelp("The kubeconfig of the target hub.", valueName: "file"), completion: .file())
        var toKubeconfig: String?

        @Option(help: ArgumentHelp("Its context. (default: its current context)", valueName: "context"))
        var toContext: String?

        @Option(
            name: .customLong("hub-url"),
            help: ArgumentHelp("Where hosts reach the target hub. (default: its first --tls-san)", valueName: "url"))
        var hubURL: String?

        @Option(
            help: ArgumentHelp("How long to wait for each step. (default: 10m)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var timeout: DurationArgument?

        @Flag(name: .customLong("no-wait"), help: "Do not wait for the hosts to follow.")
        var doesNotWait = false

        @Flag(help: "Only run the preflight checks, and list what would move.")
        var dryRun = false

        @Flag(help: "Undo a move that has not committed. With --to-kubeconfig, also remove the cluster there.")
        var abort = false

        func validate() throws {
            if toKubeconfig == nil, !abort || toContext != nil { throw ValidationError("--to-kubeconfig: is required") }
            if abort, dryRun || doesNotWait || hubURL != nil {
                throw ValidationError("--abort: cannot be combined with --dry-run, --no-wait or --hub-url")
            }
            guard let hubURL else { return }
            guard let url = ServerURL(root: hubURL), url.isHTTPS, url.credentials == nil, !hubURL.hasSuffix("/") else {
                throw ValidationError("--hub-url: must have the form https://HOST[:PORT]")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let output = try await context.connected(options) { source -> String in
                let key = EdgeCluster.key(namespace: source.namespace, name: name)
                // Further down, a failure to connect would be blamed on the target.
                _ = try await source.client.exists(key)
                let mover = ClusterMover(
                    of: key, at: source.endpoint,
                    timeout: timeout?.duration ?? .seconds(600), time: context.time, progress: context.steps)
                // The source resumes the cluster even if the target is unreachable.
                if abort { try await mover.abort(cleaning: nil) }
                guard let toKubeconfig else { return aborted }
                var other = options
                other.kubeconfig = toKubeconfig
                other.context = toContext
                do {
                    return try await context.connected(other) { try await perform(mover, $0.endpoint) }
                } catch var failure as UserFacingError {
                    failure.message = Self.namingTargetOptions(in: failure.message)
                    failure.hint = Self.namingTargetOptions(in: failure.hint)
                    throw failure
                }
            }
            context.progress.end()
            context.terminal.writeResult(output)
            return 0
        }

        /// Errors about a connection name the global options, which select the source here.
        private static func namingTargetOptions(in text: String) -> String {
            text.replacing(" or $CORBEL_KUBECONFIG", with: "").replacing(" --kubeconfig", with: " --to-kubeconfig")
                .replacing(" --context", with: " --to-context")
        }

        private var aborted: String {
            options.output.render(["cluster": .string(name), "moved": false], text: "\(name) stays at its hub\n")
        }

        private func perform(_ mover: ClusterMover, _ target: ClusterMover.Endpoint) async throws -> String {
            if abort {
                try await mover.abort(cleaning: target)
                return aborted
            }
            let plan = try await mover.plan(to: target, url: hubURL)
            var json: JSONValue = ["cluster": .string(name), "hub": .string(plan.hub.url), "moved": .bool(!dryRun)]
            if dryRun {
                json["objects"] = JSONValue(plan.objects.map(\.description))
                json["bytes"] = .integer(plan.bytes)
                let title = "\(name) can move to \(plan.hub.url), with \(ByteCount.text(plan.bytes)) of content\n"
                return options.output.render(json, text: title + plan.objects.map { "    \($0)\n" }.joined())
            }
            let late = try await mover.run(plan, to: target, awaitsHosts: !doesNotWait)
            json["pendingHosts"] = JSONValue(late)
            var text = "\(name) is managed by \(plan.hub.url)\n"
            if !late.isEmpty {
                text += "yet to follow: \(late.joined(separator: ", ")); then run the command again, to clean up\n"
            }
            return options.output.render(json, text: text)
        }
    }
}

extension Connection {
    fileprivate var endpoint: ClusterMover.Endpoint {
        ClusterMover.Endpoint(client: client, registry: registry, planning: planning)
    }
}
