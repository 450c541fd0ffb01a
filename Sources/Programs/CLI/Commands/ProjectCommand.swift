import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel project`.
struct ProjectCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "project", abstract: "Create, list and delete projects, and share packs and profiles among them.",
        discussion: """
            A project is a namespace at the hub. In the tenant `acme`, the project `berlin` is the namespace \
            `acme--berlin`; in the tenant `default`, it is `berlin`. Other commands take the namespace.

              corbel project create berlin
              corbel project list
            """, subcommands: [Create.self, List.self, Share.self, Unshare.self, Remove.self])

    /// The arguments that name a project.
    struct Target: ParsableArguments, Sendable {
        @Argument(help: ArgumentHelp("The project, or its namespace.", valueName: "project"), completion: .projects)
        var name: String

        @Option(help: "The project's tenant. (default: your own)")
        var tenant: String?

        /// Returns the project's namespace.
        func namespace(_ client: KubeClient) async throws -> String {
            guard TenantName.shortName(name) == name else {
                let named = TenantName(ofProject: name).rawValue
                if let tenant, tenant != named {
                    throw UserFacingError("--tenant: is \(tenant), but \(name) is a namespace of the tenant \(named)")
                }
                return name
            }
            if let tenant { return TenantName(tenant).namespace(ofProject: name) }
            return TenantName(ofUser: try await client.userName()).namespace(ofProject: name)
        }
    }

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a project.",
            discussion: """
                  corbel project create berlin
                  corbel project create berlin --tenant acme
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let namespace = Namespace(name: try await target.namespace(connection.client))
                let created = try await connection.client.create(namespace, by: ObjectApplier.fieldManager)
                context.report("created", created, options.output)
                return 0
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the projects in which you have a role.", discussion: "  corbel project list")

        @OptionGroup var options: GlobalOptions

        @Option(help: "List only the projects of this tenant.")
        var tenant: String?

        func run(in context: CommandContext) async throws -> Int32 {
            let namespaces = try await context.connected(options) { try await $0.client.list(Namespace.self) }
            let projects = namespaces.filter {
                TenantName.isProject($0.name) && (tenant == nil || tenant == TenantName(ofProject: $0.name).rawValue)
            }
            context.show(projects, options.output, ["Name", "Tenant", "Namespace", "Status", "Shared From"]) {
                project in
                let (name, status) = (project.name, project.isDeleting ? "Terminating" : "Active")
                let source = project.sharedFrom.map { TenantName.shortName($0) } ?? "<none>"
                return [TenantName.shortName(name), TenantName(ofProject: name).rawValue, name, status, source]
            }
            return 0
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a project with everything in it.",
            discussion: """
                The hub refuses while the project has clusters. On a terminal, the command asks for confirmation first.

                  corbel project delete berlin
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions
        @OptionGroup var target: Target

        @Flag(help: "Delete without asking for confirmation.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let client = connection.client
                let project = try await client.get(Namespace.key(name: try await target.namespace(client)))
                let consequence = "deletes its hosts, profiles, packs, images and Secrets"
                if !yes { try await context.confirmDeletion(of: project, "project", consequence: consequence) }
                try await context.delete(project, client, waiting)
                context.reportDeletion(of: project.key, Namespace.definition, waiting, options.output)
                return 0
            }
        }
    }
}
