import APIMachinery
import Administration
import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient
import Revisions

/// `corbel tenant`.
struct TenantCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "tenant", abstract: "Create, list, limit and delete tenants.",
        discussion: """
            A tenant has its own projects, users and hosts, and sees nothing of another. The tenant `default` always \
            exists. These commands are for system administrators.

              corbel tenant create acme --display-name Acme --hosts 100
              corbel tenant list
            """, subcommands: [Create.self, List.self, SetLimits.self, RequireSecondFactor.self, Remove.self])

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a tenant with a first project.",
            discussion: "  corbel tenant create acme --display-name Acme --hosts 100")

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions
        @OptionGroup var limits: TenantLimitOptions

        @Argument(help: "The name: at most 30 lower-case letters, digits and single dashes.")
        var name: String

        @Option(help: ArgumentHelp("The name that the console shows.", valueName: "text"))
        var displayName: String?

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                var tenant = Tenant(name: name)
                if let displayName { tenant.displayName = displayName }
                for (limit, maximum) in limits.given where maximum != nil { tenant[limit: limit] = maximum }
                tenant = try await connection.client.create(tenant, by: ObjectApplier.fieldManager)
                if !waiting.doesNotWait { tenant = try await wait(for: tenant.key, connection.client, context) }
                context.report("created", tenant, options.output)
                return 0
            }
        }

        private func wait(for key: ObjectKey, _ client: KubeClient, _ context: CommandContext) async throws -> Tenant {
            let waiter = ObjectWaiter(
                client: client, time: context.time, progress: context.progress, timeout: waiting.limit,
                awaited: "got its namespaces")
            return try await waiter.wait(for: key) { object in
                guard let object else { throw UserFacingError("\(key.name) was deleted") }
                return object.isTrue(.ready) ? Tenant(object) : nil
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the tenants with their usage and limits.", discussion: "  corbel tenant list")

        @OptionGroup var options: GlobalOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let (tenants, sizes) = try await context.connected(options) {
                // A user may be allowed to list tenants, but not to read the hub's storage.
                (try await $0.client.list(Tenant.self), try? await $0.administration.storage().registry)
            }
            let limits = Tenant.Limit.allCases.map { $0 == .storageGiB ? "storage" : $0.rawValue }
            context.show(tenants, options.output, ["Name", "Display name"] + limits) { row(of: $0, sizes: sizes) }
            return 0
        }

        private func row(of tenant: Tenant, sizes: [String: Int64]?) -> [String] {
            let counts = Tenant.Limit.allCases.map { limit -> String in
                let usage = tenant[usage: limit]
                if limit == .storageGiB {
                    let size = sizes.map { ByteCount.text($0[tenant.name] ?? 0) } ?? "up to \(usage) GiB"
                    return tenant[limit: limit].map { "\(size)/\($0) GiB" } ?? size
                }
                return tenant[limit: limit].map { "\(usage)/\($0)" } ?? "\(usage)"
            }
            return [tenant.name, tenant.displayName ?? "<none>"] + counts
        }
    }

    struct SetLimits: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-limits", abstract: "Change the limits of a tenant.",
            discussion: """
                Limits that are not named stay as they are. Lowering a limit deletes nothing.

                  corbel tenant set-limits acme --clusters 20 --hosts none
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var limits: TenantLimitOptions

        @Argument(help: ArgumentHelp("The tenant.", valueName: "tenant"))
        var name: String

        func validate() throws {
            guard limits.given.isEmpty else { return }
            throw ValidationError(
                "pass at least one of --projects, --clusters, --hosts, --users, --objects, --storage-gib and --uploads")
        }

        func run(in context: CommandContext) async throws -> Int32 {
            var patch: JSONValue = [:]
            for (limit, maximum) in limits.given {
                patch[path: limit.field.path] = maximum.map { JSONValue($0) } ?? JSONValue.null
            }
            let changed = try await context.connected(options) { [patch] connection in
                try await connection.client.amend(Tenant.key(name: name)) { _ in patch }
            }
            let tenant = Tenant(changed)
            for case (let limit, let maximum?) in limits.given where tenant[usage: limit] > maximum {
                context.progress.event("warning: \(name) has \(tenant[usage: limit]) \(limit.rawValue), and keeps them")
            }
            context.report("configured", tenant, options.output)
            return 0
        }
    }

    struct RequireSecondFactor: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Require a second factor of a tenant's local users.",
            discussion: """
                Users without one are signed out, and add one at their next sign-in. API keys, client certificates \
                and single sign-on are not affected.

                  corbel tenant require-second-factor default
                """)

        @OptionGroup var options: GlobalOptions

        @Argument(help: ArgumentHelp("The tenant.", valueName: "tenant"))
        var name: String

        @Flag(help: "Make the second factor optional again.")
        var off = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let tenant = try await connection.client.amend(Tenant.key(name: name)) { _ in
                    var patch: JSONValue = [:]
                    patch[path: Tenant.fields.requiresSecondFactor.path] = .bool(!off)
                    return patch
                }
                context.report("configured", Tenant(tenant), options.output)
                return 0
            }
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a tenant with all its projects and users.",
            discussion: """
                The hub refuses while the tenant has clusters or hosts. On a terminal, the command asks for \
                confirmation first.

                  corbel tenant delete acme
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var waiting: WaitOptions

        @Argument(help: ArgumentHelp("The tenant.", valueName: "tenant"))
        var name: String

        @Flag(help: "Delete without asking for confirmation.")
        var yes = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                let tenant = try await connection.client.get(Tenant.key(name: name))
                let consequence = "deletes its users and its projects, with their profiles, packs, images and Secrets"
                if !yes { try await context.confirmDeletion(of: tenant, "tenant", consequence: consequence) }
                try await context.delete(tenant, connection.client, waiting)
                context.reportDeletion(of: tenant.key, Tenant.definition, waiting, options.output)
                return 0
            }
        }
    }
}
