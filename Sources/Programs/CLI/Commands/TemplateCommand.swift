import ArgumentParser
import CorbelAPI
import KubeClient
import Operations
import Planning
import Reports
import ResourceClient
import YAML

/// `corbel template`.
struct TemplateCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "template", abstract: "Create and list the templates from which similar clusters are created.",
        discussion: """
              corbel template create shop --from shop-1
              corbel cluster create shop-2 --template shop --hosts d,e,f \\
                --endpoint 192.0.2.20
            """, subcommands: [Create.self, List.self])

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a template with the profiles, pools, policies and labels of a cluster.",
            discussion: """
                The template gets neither the cluster's hosts, nor its endpoint, nor the values of its variables.
                  corbel template create shop --from shop-1 --set currency=EUR
                  corbel template create shop --from shop-1 --print > shop.yaml
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The name of the new template.")
        var name: String

        @Option(help: ArgumentHelp("The cluster to take as the model.", valueName: "cluster"), completion: .clusters)
        var from: String

        @Option(help: ArgumentHelp("Which sites the template is for.", valueName: "text"))
        var description: String?

        @OptionGroup var variables: VariableOptions

        @Flag(name: .customLong("print"), help: "Print the template as YAML for `corbel apply`, and change nothing.")
        var prints = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = connection.client
                let model = try await client.existingCluster(from, in: connection.namespace)
                var template = ClusterTemplate(name: name, like: model)
                var draft = template.draft(named: name)
                try await draft.add(
                    profiles: [], variables: variables.values.dictionary, secrets: variables.secrets, with: client)
                (template.clusterSpec, template.summary) = (draft.spec, description)
                let open = model.variables.keys.filter { draft.variables[$0] == nil }.sorted()
                if !open.isEmpty {
                    context.progress.event("each new cluster sets these variables: \(open.joined(separator: ", "))")
                }
                if prints {
                    context.terminal.writeResult(options.output.render(template.json, text: template.json.yamlText))
                } else {
                    let created = try await client.create(template, by: ObjectApplier.fieldManager)
                    context.report("created", created, options.output)
                }
                return 0
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the cluster templates of a project.", discussion: "  corbel template list")

        @OptionGroup var options: ListingOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.list(ClusterTemplate.groupKind, "templates", options)
        }
    }
}
