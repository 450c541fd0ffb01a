import ArgumentParser
import CorbelAPI
import Planning
import Reports
import ResourceClient

/// `corbel team`: groups of users.
struct TeamCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "team", abstract: "Manage teams, whose members share roles.",
        discussion: """
              corbel team create operators --user ada --provider-group edge-operators
              corbel role grant edit --team operators -n berlin
            """, subcommands: [Create.self, List.self, Add.self, Remove.self, DeleteTeam.self])

    /// A team, and members of it.
    struct Members: ParsableArguments, Sendable {
        @Argument(help: "The team's name.")
        var name: String

        @Option(name: .customLong("user"), help: "A user, such as ada or oidc:ada@example.com. May be repeated.")
        var users: [String] = []

        @Option(name: .customLong("provider-group"), help: "A group of the identity provider. May be repeated.")
        var groups: [String] = []

        @OptionGroup var options: AccountOptions

        /// Stores the lists that `change` makes of the team's and of the arguments'.
        func update(
            in context: CommandContext, _ change: (_ current: [String], _ named: [String]) throws -> [String]
        ) async throws -> Int32 {
            guard !(users + groups).isEmpty else { throw UserFacingError("pass --user or --provider-group") }
            return try await context.inTenant(options) { hub in
                let team = try await hub.client.amend(hub.key(Team.self, name)) { object in
                    let members = JSONValue(try change(Team(object).members, users))
                    let providerGroups = JSONValue(try change(Team(object).providerGroups, groups))
                    return ["spec": ["members": members, "providerGroups": providerGroups]]
                }
                context.report("configured", Team(team), options.global.output)
            }
        }
    }

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a team.", discussion: "  corbel team create operators --user ada --user grace")

        @OptionGroup var members: Members

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(members.options) { hub in
                var team = Team(namespace: hub.tenant.systemNamespace, name: members.name)
                team.members = Set(members.users).sorted()
                team.providerGroups = Set(members.groups).sorted()
                team = try await hub.client.create(team, by: ObjectApplier.fieldManager)
                context.report("created", team, members.options.global.output)
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the teams of a tenant, with their members.", discussion: "  corbel team list")

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let header = ["Name", "Members", "Provider groups"]
                context.show(try await hub.list(Team.self), options.global.output, header) {
                    [$0.name, $0.members.joined(separator: ","), $0.providerGroups.joined(separator: ",")]
                }
            }
        }
    }

    struct Add: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Add members to a team.", discussion: "  corbel team add operators --user grace")

        @OptionGroup var members: Members

        func run(in context: CommandContext) async throws -> Int32 {
            try await members.update(in: context) { Set($0 + $1).sorted() }
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove members from a team.", discussion: "  corbel team remove operators --user grace")

        @OptionGroup var members: Members

        func run(in context: CommandContext) async throws -> Int32 {
            try await members.update(in: context) { current, named in
                if let stranger = named.first(where: { !current.contains($0) }) {
                    throw UserFacingError(
                        "\(stranger) is not in the team \(members.name)", hint: "run `corbel team list`")
                }
                return current.filter { !named.contains($0) }
            }
        }
    }

    struct DeleteTeam: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a team. Its members lose the team's roles.",
            discussion: "  corbel team delete operators")

        @Argument(help: "The team's name.")
        var name: String

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                try await hub.client.delete(hub.key(Team.self, name))
                context.report("deleted", hub.key(Team.self, name), Team.definition, options.global.output)
            }
        }
    }
}
