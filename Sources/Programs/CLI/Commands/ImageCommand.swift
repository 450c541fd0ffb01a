import ArgumentParser
import Bundles
import CorbelAPI
import Effects
import OCI
import Reports

/// `corbel image`: the OS images and container images of a project.
struct ImageCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "image", abstract: "Build OS images and installers, and add images to the hub's registry.",
        discussion: "  corbel image build --from debian-12 --name debian --version 1.0.1\n  corbel image list",
        subcommands: [
            List.self, Build.self, Kubernetes.self, Agent.self, ISO.self, SiteUserData.self, Disk.self, DiskParts.self,
            Push.self,
            SBOM.self, Diff.self, Release.self,
        ])

    /// The platform of the images that are taken from other registries, unless others are named.
    static let defaultPlatform = "linux/amd64"

    struct Push: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add an image to the project's mirror, and print its name with its digest.",
            discussion: """
                An OS, Kubernetes or agent image that was built with --no-push. Its name is in the file:

                  corbel image push debian-1.0.0.img

                An OCI layout, as a directory or a tar archive:

                  corbel image push web.tar registry.example.com/shop/web:1.4.0

                An image from its own registry, with the credentials of `docker login` or `skopeo login`:

                  corbel image push quay.io/cilium/cilium:v1.18.4

                Blobs that the hub has are skipped, so an interrupted command can be repeated.
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "An image file, an OCI layout, or an image with its tag or digest.", completion: .file())
        var source: String

        @Argument(help: "The name by which clusters use the image. (default: its name in the file or the registry)")
        var reference: String?

        @Option(
            name: .customLong("platform"),
            help: """
                A platform to take from a multi-platform image. May be repeated. (default: all of a layout, \
                linux/amd64 of a registry)
                """)
        var platforms: [String] = []

        func run(in context: CommandContext) async throws -> Int32 {
            let name = try reference.map { try Self.name($0) }
            let path = context.absolute(source)
            let isLocal = try await context.files.exists(path)
            guard isLocal || source.contains(":") else {
                throw UserFacingError(
                    "\(source): no such file or directory", hint: "for an image in a registry, add its tag or digest")
            }
            let remote = isLocal ? nil : try Self.name(String(source.trimmingPrefix("docker://")))
            let pushed = try await context.connected(options) { connection in
                try await context.withMirror(of: connection) { mirror -> [ImageReference] in
                    guard let remote else {
                        return try await mirror.push(path, files: context.files, as: name, platforms: platforms)
                    }
                    let upstream = try await context.upstreamRegistries(hub: connection)(remote)
                    let copied = try await mirror.copy(
                        remote, from: upstream, as: name ?? remote,
                        platforms: platforms.isEmpty ? [ImageCommand.defaultPlatform] : platforms)
                    return [copied]
                }
            }
            let names = pushed.map(\.description)
            context.terminal.writeResult(
                options.output.render(["images": JSONValue(names)], text: names.map { $0 + "\n" }.joined()))
            return 0
        }

        static func name(_ text: String) throws -> ImageReference {
            guard let name = ImageReference(text) else {
                throw UserFacingError(
                    "\"\(text)\" is not the name of an image",
                    hint: "write [REGISTRY/]REPOSITORY[:TAG][@sha256:…], with the repository in lower case")
            }
            return name
        }
    }

    struct SBOM: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "sbom", abstract: "Print the software bill of materials of an image, in CycloneDX.",
            discussion: """
                  corbel image sbom corbel/debian:1.0.0 > debian.cdx.json
                  corbel image sbom corbel/debian:1.0.0 | grype
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "An OS, Kubernetes or agent image with its tag, as `corbel image list` shows it.")
        var image: String

        func run(in context: CommandContext) async throws -> Int32 {
            let name = try Push.name(image)
            let document = try await context.connected(options) { connection in
                try await context.withMirror(of: connection) { try await $0.billOfMaterials(of: name) }
            }
            let json = try JSONValue(parsing: document)
            context.terminal.writeResult(options.output.render(json, text: json.prettyText + "\n"))
            return 0
        }
    }
}
