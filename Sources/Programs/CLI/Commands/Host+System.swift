import APIMachinery
import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

extension Host {
    struct SetSystem: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-image", abstract: "Install an OS image on hosts that are in no cluster.",
            discussion: """
                Each host downloads the pack's image, boots it from its other slot, and keeps it once it has a \
                network and reaches the hub. Otherwise it returns to its previous OS image. The command changes one \
                host after another, and stops at the first that fails. With --no-wait, it changes all at once.

                This also works for the spares of a pool. The members of a cluster get their system from its profile.

                  corbel host set-image host-4 host-5 debian:1.0.0
                  corbel host set-image --selector shelf=north debian:1.0.0
                  corbel host set-image host-4 debian:1.0.0 --retry
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(
            help: ArgumentHelp("The hosts, and then the pack as PACK:VERSION.", valueName: "arguments"),
            completion: .hosts)
        var arguments: [String]

        @Option(name: [.customShort("l"), .long], help: "Select the hosts by their labels, such as shelf=north.")
        var selector: String?

        @Option(
            help: ArgumentHelp(
                "How long a new OS image may take to become healthy, from 1m to 24h. (default: 10m)",
                valueName: "duration"),
            transform: { try DurationArgument($0) })
        var validateTimeout = DurationArgument(Defaults.validateTimeout)

        @Flag(help: "Try again after a failure, even with an image that has failed on the host.")
        var retry = false

        private var pack: [String] { (arguments.last ?? "").split(separator: ":", maxSplits: 1).map(String.init) }

        func validate() throws {
            guard pack.count == 2 else {
                throw ValidationError("the last argument must be PACK:VERSION, not \"\(arguments.last ?? "")\"")
            }
            guard selector != "" else { throw ValidationError("--selector: must not be empty") }
            guard (arguments.count > 1) == (selector == nil) else {
                throw ValidationError("either name the hosts, or select them with --selector")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                var remaining = try await names(connection)[...]
                var results: [JSONValue] = []
                var text = ""
                defer {
                    if !results.isEmpty {
                        context.terminal.writeResult(options.output.render(.array(results), text: text))
                    }
                }
                while let name = remaining.popFirst() {
                    do {
                        let host = try await change(name, connection, context)
                        results.append(host.withoutManagedFields)
                        text += "edgehost.corbel.dev/\(name) \(waiting.doesNotWait ? "will run" : "runs") "
                        text += pack.joined(separator: ":") + "\n"
                    } catch {
                        let rest = remaining.joined(separator: ", ")
                        if !rest.isEmpty { context.progress.event("halted at \(name); not changed: \(rest)") }
                        throw error
                    }
                }
                return 0
            }
        }

        private func names(_ connection: Connection) async throws -> [String] {
            guard let selector else { return Array(arguments.dropLast()) }
            var query = ListOptions(namespace: connection.namespace)
            query.labelSelector = selector
            let names = try await connection.client.list(EdgeHost.groupKind, query).items.map(\.name).sorted()
            guard !names.isEmpty else {
                throw UserFacingError("no host in \(connection.namespace) matches the selector \(selector)")
            }
            return names
        }

        private func change(
            _ name: String, _ connection: Connection, _ context: CommandContext
        ) async throws -> EdgeHost {
            let key = EdgeHost.key(namespace: connection.namespace, name: name)
            let changed = EdgeHost(try await connection.client.amend(key) { patch(EdgeHost($0)) })
            if waiting.doesNotWait { return changed }
            let progress = context.progress
            let waiter = ObjectWaiter(
                client: connection.client, time: context.time, progress: progress, timeout: waiting.limit,
                awaited: "installed its OS image")
            return try await waiter.wait(for: key) { object in
                guard let object else { throw UserFacingError("\(name) was deleted") }
                let host = EdgeHost(object)
                return try Self.hasFinished(host, generation: changed.generation, progress) ? host : nil
            }
        }

        private func patch(_ host: EdgeHost) -> JSONValue {
            host.patch(installing: pack[0], version: pack[1], validateTimeout: validateTimeout.duration, isRetry: retry)
        }

        /// - Throws: ``UserFacingError`` if the host has failed, or has joined a cluster.
        private static func hasFinished(_ host: EdgeHost, generation: Int, _ progress: ProgressReporter) throws -> Bool
        {
            guard let condition = host.condition(.upToDate), condition.observedGeneration ?? 0 >= generation else {
                // The hub removes the condition of a member. A spare gets one a moment after its first change.
                if let cluster = host.consumerCluster {
                    progress.event("\(host.name): waiting while it is in use by the cluster \(cluster)")
                }
                return false
            }
            switch condition.status {
            case .isTrue: return true
            case .isFalse:
                throw UserFacingError(
                    "\(host.name) does not run \(host.system?.title ?? ""): \(condition.reason): \(condition.message)",
                    hint: "see `corbel host logs \(host.name) -n \(host.namespace)`; then install another version, or "
                        + "repeat this command with --retry")
            case .unknown:
                let percent = host.taskStatus?.progress.map { " (\($0)%)" } ?? ""
                progress.event("\(host.name): \(condition.reason): \(condition.message)\(percent)")
                return false
            }
        }
    }
}
