import APIMachinery
import ArgumentParser
import CorbelAPI
import KubeClient
import OCI
import Operations
import Packs
import Planning
import Profiles
import RegistryClient
import Reports
import ResourceClient
import YAML

extension PackCommand {
    /// `corbel pack push`.
    struct Push: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a pack of a Helm chart, a Palette pack, a kustomization or manifests, and store it.",
            discussion: """
                Stores the content in the hub's registry, and applies the Pack. Charts and Palette packs have a name \
                and a version; pass both for anything else.

                  corbel pack push charts/web --target-namespace shop
                  corbel pack push oci://quay.io/cilium/charts/cilium:1.18.2 --layer cni
                  corbel pack push overlays/till --name till --pack-version 1.4.0
                  corbel pack push web-1.4.0.tgz --print > packs/web-1.4.0.yaml
                """)

        /// The layers that consist of charts and manifests.
        enum Layer: String, ExpressibleByArgument, CaseIterable, Sendable {
            case cni, csi, addon
        }

        @OptionGroup var options: GlobalOptions

        @Argument(help: "A directory, a packaged chart, a file of manifests, - or an oci:// URL.", completion: .file())
        var source: String

        @Option(help: "The name of the pack. (default: that of the chart or the Palette pack)")
        var name: String?

        @Option(
            name: .customLong("pack-version"),
            help: ArgumentHelp("The version of the pack. (default: as for --name)", valueName: "version"))
        var version: String?

        @Option(help: "The type of layer that the pack is for. (default: that of the Palette pack, or addon)")
        var layer: Layer?

        @Option(
            name: .customLong("target-namespace"),
            help: ArgumentHelp(
                "The namespace to install into, unless a layer sets pack.namespace. (default: a chart's name, or "
                    + "`default`)", valueName: "namespace"))
        var targetNamespace: String?

        @Flag(name: .customLong("print"), help: "Store only the blobs, and print the Pack instead of applying it.")
        var prints = false

        @Flag(name: .customLong("force"), help: "Replace a version that exists with other content.")
        var forces = false

        @Flag(help: "Mark the pack as a FIPS build.")
        var fips = false

        func validate() throws {
            guard !(prints && forces) else { throw ValidationError("--print replaces no pack: remove --force") }
            guard let targetNamespace, !MacroText.containsMacro(targetNamespace) else { return }
            if let error = ManifestValidation.problems(of: Unstructured(Namespace(name: targetNamespace))).first {
                throw ValidationError("--target-namespace: \"\(targetNamespace)\" is invalid: \(error.detail)")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let draft = try await prepared(in: context)
            for warning in draft.warnings { context.progress.event("warning: \(warning)") }
            guard prints else {
                let result = try await context.connected(options) { try await push(draft, $0, context) }
                context.terminal.writeResult(options.output.render(result.json, text: result.line))
                return 0
            }
            if !draft.pack.blobs.isEmpty {
                try await context.connected(options) {
                    try await draft.storeBlobs(in: $0.registry, project: $0.namespace)
                }
            }
            context.terminal.writeResult(options.output.render(draft.pack.json, text: draft.pack.json.yamlText))
            return 0
        }

        private func prepared(in context: CommandContext) async throws -> PackDraft {
            var draft = try await context.packDraft(from: source, name: name, version: version, hub: options)
            draft.override(name: name, version: version, layer: layer.flatMap { LayerType(rawValue: $0.rawValue) })
            if fips { draft.markAsFIPS() }
            if let targetNamespace, !draft.setNamespace(targetNamespace) {
                throw UserFacingError(
                    "--target-namespace: \(source) has values of its own",
                    hint: "set pack.namespace in them, or in the profile's layer")
            }
            if let error = Pack.definition.schema.validate(draft.pack.json, old: nil, at: "").first {
                throw UserFacingError("\(error)", hint: "correct \(source), or pass --name and --pack-version")
            }
            return draft
        }

        private func push(
            _ draft: PackDraft, _ connection: Connection, _ context: CommandContext
        ) async throws -> (line: String, json: JSONValue) {
            let pack = draft.pack
            let client = try await connection.discovering().client
            context.progress.status("pushing \(pack.packName) \(pack.version)")
            defer { context.progress.end() }
            let (result, digest) = try await draft.publish(
                in: connection.namespace, client: client, registry: connection.registry, replaces: forces)
            let action = result.rawValue
            let json: JSONValue = [
                "name": .string(pack.packName), "version": .string(pack.version), "action": .string(action),
                "digest": .string(digest.description), "warnings": JSONValue(draft.warnings),
            ]
            return ("pack.\(APIGroup.corbel)/\(pack.name) \(action)\n", json)
        }
    }
}
