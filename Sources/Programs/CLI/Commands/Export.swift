import ArgumentParser
import CorbelAPI
import KubeClient
import Operations

extension ProfileCommand {
    /// `corbel profile export`.
    struct Export: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write a profile with its packs, for another hub or project.",
            discussion: ExportOptions.discussion + """

                  corbel profile export infra:1.0.0 --out infra/
                  corbel apply -f infra/ --context other-hub
                """)

        @OptionGroup var export: ExportOptions

        @Argument(help: "The name; for a profile with several versions, NAME:VERSION.", completion: .profiles)
        var name: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await export.run(in: context) { try await ObjectExport(profile: name, in: $0, of: $1) }
        }
    }
}

extension ClusterCommand {
    /// `corbel cluster export`.
    struct Export: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Write a cluster with its profiles and packs, for another hub or a new cluster.",
            discussion: ExportOptions.discussion + """


                For a new cluster, change the name, the hosts and the endpoint:
                  corbel cluster export shop-1 > shop-2.yaml
                """)

        @OptionGroup var export: ExportOptions

        @Argument(help: "The cluster.", completion: .clusters)
        var name: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await export.run(in: context) { try await ObjectExport(cluster: name, in: $0, of: $1) }
        }
    }
}

/// What the exports of profiles and of clusters have in common.
struct ExportOptions: ParsableArguments, Sendable {
    static let discussion = """
        The objects have no namespace, status or approvals. Secrets and images are not exported; `corbel bundle` \
        carries images. With --out, the charts of the packs are written too, and `corbel apply` uploads them.
        """

    @OptionGroup var options: GlobalOptions

    @Option(
        help: ArgumentHelp("A new directory to write to. (default: print the objects)", valueName: "directory"),
        completion: .directory)
    var out: String?

    /// - Parameter read: Returns the objects of a project.
    func run(in context: CommandContext, read: (String, KubeClient) async throws -> ObjectExport) async throws -> Int32
    {
        func warn(_ message: String, _ names: [String]) {
            if !names.isEmpty { context.progress.event("warning: \(message): \(names.joined(separator: ", "))") }
        }
        return try await context.connected(options) { connection in
            let export = try await read(connection.namespace, try await connection.discovering().client)
            warn("these Secrets are not exported", export.secretNames)
            guard let out else {
                warn("another hub or project needs the blobs of these packs, so use --out", export.packsWithBlobs)
                context.terminal.writeResult(options.output == .json ? export.json.prettyText + "\n" : export.yamlText)
                return 0
            }
            let files = try await export.write(
                to: context.absolute(out), files: context.files, from: connection.registry)
            let text = "wrote \(files.joined(separator: ", ")) to \(out)\n"
            context.terminal.writeResult(options.output.render(["files": JSONValue(files)], text: text))
            return 0
        }
    }
}
