import Accounts
import ArgumentParser
import CorbelAPI
import Effects
import Planning
import Reports
import ResourceClient

/// `corbel user`: the local users of a tenant.
struct UserCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user", abstract: "Manage local users and their passwords.",
        discussion: """
            Passwords are read from a prompt or from standard input.

              corbel user create ada --display-name "Ada Lovelace"
              corbel user set-password
            """,
        subcommands: [
            Create.self, List.self, SetPassword.self, AddSecondFactor.self, RemoveSecondFactor.self, Unlock.self,
            Disable.self, Enable.self, Remove.self,
        ])

    /// The arguments of the commands about one user.
    struct Target: ParsableArguments, Sendable {
        @Argument(help: "The user's name.")
        var name: String

        @OptionGroup var options: AccountOptions

        /// Runs `change`, and prints the action.
        func change(
            in context: CommandContext, _ action: String, _ change: (TenantConnection) async throws -> Void
        ) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                try await change(hub)
                context.report(action, hub.key(User.self, name), User.definition, options.global.output)
            }
        }

        func set(isDisabled: Bool, in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let user = try await hub.client.amend(hub.key(User.self, name)) { _ in
                    User.mergePatch { $0.isDisabled = isDisabled }
                }
                context.report(isDisabled ? "disabled" : "enabled", User(user), options.global.output)
            }
        }
    }

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a user, who has no permissions until a role is granted.",
            discussion: """
                  corbel user create ada --display-name "Ada Lovelace"
                  corbel user create ci --no-password
                """)

        @OptionGroup var target: Target

        @Option(name: .customLong("display-name"), help: "The user's full name.")
        var displayName: String?

        @Flag(name: .customLong("no-password"), help: "Set no password, as for a program that uses an API key.")
        var hasNoPassword = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(target.options) { hub in
                let password = hasNoPassword ? nil : try await context.readNewPassword().new
                var user = User(namespace: hub.tenant.systemNamespace, name: target.name)
                user.displayName = displayName ?? ""
                user.isDisabled = false
                user = try await hub.client.create(user, by: ObjectApplier.fieldManager)
                do {
                    if let password { try await hub.accounts.setPassword(password, of: user.name) }
                } catch let error as StatusError {
                    throw UserFacingError(
                        "the user was created without a password: \(error.message)",
                        hint: "run `corbel user set-password \(user.name)`")
                }
                context.report("created", user, target.options.global.output)
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the users of a tenant.", discussion: "  corbel user list --tenant acme")

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let header = ["Name", "Display name", "State", "Second factor", "Last sign-in"]
                context.show(try await hub.list(User.self), options.global.output, header) {
                    [
                        $0.name, $0.displayName, Self.state(of: $0, at: context.time.now),
                        $0.hasSecondFactor ? "yes" : "no", $0.lastSignIn?.rfc3339 ?? "never",
                    ]
                }
            }
        }

        private static func state(of user: User, at now: Timestamp) -> String {
            if user.isDisabled { return "Disabled" }
            if user.isLocked(at: now) { return "Locked" }
            return user.passwordChanged == nil ? "NoPassword" : "Active"
        }
    }

    struct SetPassword: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "set-password", abstract: "Change your password, or set that of another user.",
            discussion: """
                Your own needs the current one, and your other sessions end. Setting another user's password ends \
                all of that user's sessions, and revokes the user's API keys.

                  corbel user set-password
                  corbel user set-password ada < password.txt
                """)

        @Argument(help: "The user's name. (default: your own)")
        var name: String?

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                // The names of local users have no colon.
                guard let name = name ?? hub.ownName, self.name != nil || !name.contains(":") else {
                    throw UserFacingError("you are not a local user of \(hub.tenant)", hint: "name a user")
                }
                let (current, new) = try await context.readNewPassword(withCurrent: name == hub.ownName)
                try await hub.accounts.setPassword(new, of: name, current: current)
                let key = hub.key(User.self, name)
                context.report("configured", as: "has a new password", key, User.definition, options.global.output)
            }
        }
    }

    struct Unlock: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Lift the lockout that follows too many wrong passwords.", discussion: "  corbel user unlock ada")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await target.change(in: context, "unlocked") { try await $0.accounts.unlock(target.name) }
        }
    }

    struct Disable: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Refuse a user: end the sessions and suspend the API keys.",
            discussion: "  corbel user disable ada")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await target.set(isDisabled: true, in: context)
        }
    }

    struct Enable: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Accept a disabled user again, with the user's API keys.", discussion: "  corbel user enable ada")

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await target.set(isDisabled: false, in: context)
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Delete a user, with the password, the sessions and the API keys.",
            discussion: """
                Roles and teams refer to users by name, so they would apply to a new user of the same name.

                  corbel user delete ada
                """)

        @OptionGroup var target: Target

        func run(in context: CommandContext) async throws -> Int32 {
            try await target.change(in: context, "deleted") {
                try await $0.client.delete($0.key(User.self, target.name))
            }
        }
    }
}
