import Accounts
import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel role`: the RoleBindings of users and teams.
struct RoleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "role", abstract: "Grant roles to users and teams, in a project or in a whole tenant.",
        discussion: """
              corbel role grant edit --team operators -n berlin
              corbel role grant tenant-admin --user ada --tenant-wide
              corbel role list
            """, subcommands: [Grant.self, Revoke.self, List.self])

    /// The arguments that describe a grant.
    struct GrantOptions: ParsableArguments, Sendable {
        @Argument(help: "The role: view, edit, admin, tenant-admin, or another ClusterRole.")
        var role: String

        @Option(help: "The user, such as ada or oidc:ada@example.com.")
        var user: String?

        @Option(help: "The team, or a group such as oidc:operators.")
        var team: String?

        @Flag(name: .customLong("tenant-wide"), help: "For all projects of the tenant, instead of one.")
        var isTenantWide = false

        @Option(help: "The tenant for --tenant-wide, for a system administrator. (default: your own)")
        var tenant: String?

        @OptionGroup var options: GlobalOptions

        func validate() throws {
            guard (user == nil) != (team == nil) else { throw ValidationError("pass either --user or --team") }
            guard !isTenantWide || options.namespace == nil else {
                throw ValidationError("--tenant-wide: cannot be used with --namespace")
            }
            guard isTenantWide || tenant == nil else { throw ValidationError("--tenant: requires --tenant-wide") }
            guard isTenantWide || role != RoleGrant.tenantAdministrator else {
                throw ValidationError("\(role) requires --tenant-wide")
            }
        }

        /// Passes `change` the grant, and prints the result.
        func change(
            in context: CommandContext, _ result: String, _ change: (RoleGrant, KubeClient) async throws -> Void
        ) async throws -> Int32 {
            try await context.connected(options) { connection in
                let own = TenantName(ofUser: try await connection.client.userName())
                let namespace =
                    isTenantWide ? (tenant.map { TenantName($0) } ?? own).systemNamespace : connection.namespace
                let grant = RoleGrant(role: role, to: user == nil ? .group : .user, user ?? team ?? "", in: namespace)
                try await change(grant, connection.client.using(.hub))
                let text = "\(role) \(result) \(grant.subjectName) in \(RoleCommand.scope(of: grant))\n"
                context.terminal.writeResult(options.output.render(RoleCommand.json(of: grant), text: text))
                return 0
            }
        }
    }

    private static func scope(of grant: RoleGrant) -> String {
        grant.isTenantWide ? "all projects of \(TenantName(ofProject: grant.namespace))" : grant.namespace
    }

    private static func json(of grant: RoleGrant) -> JSONValue {
        ["namespace": .string(grant.namespace), "roleRef": grant.role.json, "subject": grant.subject.json]
    }

    struct Grant: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Grant a role. You must hold its permissions yourself.",
            discussion: """
                  corbel role grant view --user ada -n berlin
                  corbel role grant tenant-admin --user ada --tenant-wide --tenant acme
                """)

        @OptionGroup var grant: GrantOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await grant.change(in: context, "granted to") { grant, client in
                try await Self.requireRole(grant.role.name, client)
                _ = try await client.apply(Unstructured(grant.binding), by: ObjectApplier.fieldManager)
            }
        }

        /// The API lets system administrators bind a role that does not exist. Others get an error from it, and
        /// cannot tell a missing role from one that is hidden from them, as `cluster-admin` is.
        private static func requireRole(_ name: String, _ client: KubeClient) async throws {
            do {
                if try await client.exists(ClusterRole.key(name: name)) { return }
                guard try await client.exists(ClusterRole.key(name: "cluster-admin")) else { return }
            } catch let error as StatusError where error.reason == .forbidden {
                return
            }
            let known = RoleGrant.builtInRoles.joined(separator: ", ")
            throw UserFacingError("there is no ClusterRole \(name)", hint: "the built-in roles are \(known)")
        }
    }

    struct Revoke: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Take a role away, from whichever RoleBindings grant it.",
            discussion: "  corbel role revoke view --user ada -n berlin")

        @OptionGroup var grant: GrantOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await grant.change(in: context, "revoked from") { grant, client in
                try await grant.revoke(using: client, by: ObjectApplier.fieldManager)
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List who has which role, wherever you may see it, or in one project.",
            discussion: "  corbel role list -n berlin")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let bindings = try await context.connected(options) { connection in
                let namespace = options.namespace == nil ? nil : connection.namespace
                return try await connection.client.list(RoleBinding.self, namespace: namespace)
            }
            let grants = RoleGrant.all(in: bindings)
            let rows = grants.map {
                [RoleCommand.scope(of: $0), $0.subject.kind.rawValue, $0.subjectName, $0.role.name]
            }
            let json: JSONValue = ["items": .array(grants.map(RoleCommand.json))]
            context.terminal.writeResult(
                options.output.render(json, text: TextTable(["Scope", "Kind", "Name", "Role"], rows).text))
            return 0
        }
    }
}
