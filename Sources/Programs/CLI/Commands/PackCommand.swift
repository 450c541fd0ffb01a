import ArgumentParser
import CorbelAPI
import Planning
import YAML

/// `corbel pack`.
struct PackCommand: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "pack", abstract: "Build a pack from a rendered Helm chart or other manifests, and print it.",
        discussion: """
            Apply the pack, and reference it in a layer of a profile:

              helm template web charts/web --namespace web --include-crds |
                corbel pack web 1.4.0 --target-namespace web --create-namespace \\
                  -f - > web-1.4.0.yaml
              kubectl kustomize overlays/web | corbel pack web 1.4.0 -f - |
                corbel apply -f -

            Macros such as '{{ .corbel.var.domain }}' may be in the chart's values, wherever it expects text. All \
            other templates, such as {{ $labels.pod }}, stay as they are.

            The pack contains Helm's pre-install and post-install hooks, which are applied together with all other \
            objects. Other hooks are skipped. The command lists both.
            """)

    /// The layers that consist of manifests.
    enum Layer: String, ExpressibleByArgument, CaseIterable, Sendable {
        case cni, csi, addon

        var type: LayerType {
            switch self {
            case .cni: .cni
            case .csi: .csi
            case .addon: .addon
            }
        }
    }

    @Argument(help: "The name of the pack.")
    var name: String

    @Argument(help: "The version of the pack, such as that of the chart.")
    var version: String

    @Option(
        name: [.customShort("f"), .customLong("filename")],
        help: "A file or directory with manifests, or -. May be repeated.", completion: .file())
    var files: [String]

    @Option(help: "The type of layer that the pack is for.")
    var layer = Layer.addon

    @Option(
        name: .customLong("target-namespace"),
        help: ArgumentHelp(
            "The namespace for objects without one, as for `helm install`. (default: `default`)",
            valueName: "namespace"))
    var targetNamespace: String?

    @Flag(
        name: .customLong("create-namespace"),
        help: "Add the objects' namespaces to the pack. Each can be in only one layer.")
    var createsNamespaces = false

    @Option(name: [.short, .long], help: "The output format.")
    var output = OutputFormat.yaml

    func run(in context: CommandContext) async throws -> Int32 {
        let manifests = try await context.manifests(files)
        var builder = PackBuilder(
            name: name, version: version, layer: layer.type, targetNamespace: targetNamespace,
            createsNamespaces: createsNamespaces)
        let pack = try builder.build(from: manifests)
        for warning in builder.warnings { context.progress.event(warning) }
        context.terminal.writeResult(output.render(pack.json, text: pack.json.yamlText))
        return 0
    }
}
