import ArgumentParser
import CorbelAPI
import Effects
import Hub
import Revisions

/// `corbel registry`: maintains the hub's registry.
struct RegistryCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "registry", abstract: "Maintain the hub's registry.",
        discussion: """
              corbel registry gc --dry-run
            """, subcommands: [Collect.self])

    struct Collect: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "gc", abstract: "Remove the blobs that nothing refers to.",
            discussion: """
                A blob is kept while a manifest, a pack, a profile or a revision of its project refers to it. The hub \
                collects garbage every hour by itself.

                  corbel registry gc --dry-run
                  corbel registry gc --all-namespaces --grace-period 10m
                """)

        @OptionGroup var options: GlobalOptions

        @Flag(name: [.customShort("A"), .customLong("all-namespaces")], help: "Collect in all projects.")
        var isForAllProjects = false

        @Flag(name: .customLong("dry-run"), help: "List the blobs without removing them.")
        var isDryRun = false

        @Option(
            name: .customLong("grace-period"),
            help: ArgumentHelp(
                "Keep blobs that were pushed within this time; a short one can break a running push or update. "
                    + "(default: \(BlobCollector.gracePeriod.goNotation))", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var gracePeriod = DurationArgument(BlobCollector.gracePeriod)

        func run(in context: CommandContext) async throws -> Int32 {
            let result = try await context.connected(options) { try await collect(over: $0) }
            let blobs = result["blobs"]?.arrayValue ?? []
            let sizes = blobs.map { Int64($0["size"]?.intValue ?? 0) }
            let lines = zip(blobs, sizes).map { blob, size in
                "\(blob["project"]?.stringValue ?? "")  \(blob["digest"]?.stringValue ?? "")  \(ByteCount.text(size))\n"
            }
            let total = ByteCount.text(sizes.reduce(0, +))
            let summary = "unused blobs \(isDryRun ? "to remove" : "removed"): \(blobs.count), \(total)\n"
            context.terminal.writeResult(options.output.render(result, text: lines.joined() + summary))
            return 0
        }

        private func collect(over connection: Connection) async throws -> JSONValue {
            let query = FormEncoding.encode([
                ("project", isForAllProjects ? "" : connection.namespace), ("dryRun", isDryRun ? "All" : ""),
                ("gracePeriodSeconds", "\(gracePeriod.duration.components.seconds)"),
            ])
            let request = HTTPRequest(
                "POST", "\(connection.server)\(BlobCollector.path)?\(query)", timeout: .seconds(3600))
            let response = try await connection.httpClient.send(request, limit: 256 << 20)
            guard let json = try? JSONValue(parsing: response.body) else {
                throw StatusError(.internalError, "the server responded with status \(response.status); is it a hub?")
            }
            // Rejected credentials are reported in the format of a registry.
            if let message = json["errors"]?.arrayValue?.first?["message"]?.stringValue {
                throw StatusError(.unauthorized, message)
            }
            guard response.status == 200 else { throw StatusError(json: json) }
            return json
        }
    }
}
