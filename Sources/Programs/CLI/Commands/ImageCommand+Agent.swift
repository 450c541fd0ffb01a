import ArgumentParser
import Bundles
import CorbelAPI
import Effects
import EffectsLinux
import ImageBuilder
import ImageFormat
import KubeClient
import Reports

extension ImageCommand {
    /// `corbel image agent`.
    struct Agent: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make an agent image of corbel-agent, push it, and print its name with its digest.",
            discussion: """
                An agent image updates the agent of hosts without a new OS image or a reboot. Name it in \
                options.agent.uri, in the values of a profile's OS layer.

                  corbel image agent
                  corbel image agent --from bin/corbel-agent --key bundle.key --no-push
                """)

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp("The agent. (default: corbel-agent beside this program)", valueName: "file"),
            completion: .file())
        var from: String?

        @Option(
            help: ArgumentHelp(
                "The Ed25519 private key that signs the image, as PEM. (default: that of `corbel init`)",
                valueName: "file"),
            completion: .file())
        var key: String?

        @Option(
            help: ArgumentHelp(
                "The file to write, which must not exist. (default: agent-VERSION.img)", valueName: "file"),
            completion: .file())
        var out: String?

        @Flag(help: "Only write the file, and do not connect to a hub.")
        var noPush = false

        func run(in context: CommandContext) async throws -> Int32 {
            let program = try from.map { context.absolute($0) } ?? Build.neighbouringAgent()
            guard try await context.files.exists(program) else {
                throw UserFacingError("there is no agent at \(program)", hint: "name the program with --from")
            }
            let builder = try await AgentImageBuilder(program: program, commands: SubprocessRunner())
            let header = ImageHeader(kind: .agent, name: "agent", version: builder.release.version)
            let file = out ?? "agent-\(header.tag).img"
            let path = context.absolute(file)
            if try await context.files.exists(path) {
                throw UserFacingError(
                    "\(file) exists already",
                    hint: "publish it with `corbel image push \(file)`, remove it, or name a new file with --out")
            }
            // Without this, a wrong kubeconfig would leave a file that makes the next attempt fail.
            if !noPush { _ = try await context.connected(options) { try await $0.client.document("/version") } }
            let writer = ImageWriter(
                header: header, path: path, key: try await context.signer(key), files: context.files,
                commands: SubprocessRunner()
            ) { [progress = context.progress] in progress.event($0) }
            let uri = try await builder.build(with: writer).uri
            context.progress.event("wrote \(file)" + (noPush ? "; to publish it, run: corbel image push \(file)" : ""))
            if !noPush {
                _ = try await context.connected(options) { connection in
                    try await context.withMirror(of: connection) {
                        try await $0.push(path, files: context.files, as: nil)
                    }
                }
            }
            let value = "options.agent.\(header.isForARM64 ? "arm64Uri" : "uri")"
            context.progress.event("to roll it out, set \(value) in the values of a profile's OS layer to:")
            let json: JSONValue = ["image": .string(uri), "file": .string(file), "agent": builder.release.json]
            context.terminal.writeResult(options.output.render(json, text: uri + "\n"))
            return 0
        }
    }
}
