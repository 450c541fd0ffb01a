import ArgumentParser
import CorbelAPI
import Operations

/// `corbel export`.
struct Export: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Write a profile or a cluster with its packs, for another hub or a new cluster.",
        discussion: """
            The objects have no namespace, status or approvals. Secrets and images are not exported; `corbel bundle` \
            carries images. With --out, the charts of the packs are written too, and `corbel apply` uploads them.

              corbel export profile infra:1.0.0 --out infra/
              corbel apply -f infra/ --context other-hub

            For a new cluster, change the name, the hosts and the endpoint:

              corbel export cluster shop-1 > shop-2.yaml
            """)

    enum Kind: String, ExpressibleByArgument, CaseIterable, Sendable {
        case profile, cluster
    }

    @OptionGroup var options: GlobalOptions

    @Argument(help: "What to export.")
    var kind: Kind

    @Argument(help: "The name; for a profile with several versions, NAME:VERSION.")
    var name: String

    @Option(
        help: ArgumentHelp("A new directory to write to. (default: print the objects)", valueName: "directory"),
        completion: .directory)
    var out: String?

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let client = try await connection.discovering().client
            let export =
                switch kind {
                case .profile: try await ObjectExport(profile: name, in: connection.namespace, of: client)
                case .cluster: try await ObjectExport(cluster: name, in: connection.namespace, of: client)
                }
            warn("these Secrets are not exported", export.secretNames, context)
            guard let out else {
                warn(
                    "another hub or project needs the blobs of these packs, so use --out", export.packsWithBlobs,
                    context)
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

    private func warn(_ message: String, _ names: [String], _ context: CommandContext) {
        if !names.isEmpty { context.progress.event("warning: \(message): \(names.joined(separator: ", "))") }
    }
}
