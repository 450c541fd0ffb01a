import Accounts
import ArgumentParser
import CorbelAPI
import Reports

extension UserCommand {
    struct AddSecondFactor: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "add-second-factor", abstract: "Require a one-time code (TOTP) when you sign in.",
            discussion: """
                The command shows a key for your authenticator app, and then asks for your password and the app's \
                code. Your other sessions end, and your API keys stay. Without a terminal, standard input has three \
                lines: a key of your own (32 characters of Base32), the password and the code.
                  corbel user add-second-factor
                """)

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                guard let name = hub.ownName else { throw UserFacingError("you are not a local user of \(hub.tenant)") }
                guard let key = try await hub.accounts.proposeSecondFactor(of: name) else {
                    throw UserFacingError(
                        "you have a second factor already", hint: "run `corbel user remove-second-factor` first")
                }
                var lines: [String] = []
                if context.terminal.isInteractive {
                    context.progress.event("enter this key in your authenticator app: \(key)")
                    context.progress.event(
                        "or open \(AccountAPI.authenticatorURI(key: key, user: name, tenant: hub.tenant))")
                    lines = [key]
                }
                lines += try await context.readPasswords(Array(["Key", "Password", "One-time code"][lines.count...]))
                try await hub.accounts.addSecondFactor(of: name, key: lines[0], code: lines[2], current: lines[1])
                let user = hub.key(User.self, name)
                context.report("configured", as: "has a second factor", user, User.definition, options.global.output)
            }
        }
    }

    struct RemoveSecondFactor: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove-second-factor", abstract: "Remove your second factor, or that of another user.",
            discussion: """
                Your own needs your password and a one-time code. Removing that of a user who has lost the device \
                ends the user's sessions.
                  corbel user remove-second-factor ada
                """)

        @Argument(help: "The user's name. (default: your own)")
        var name: String?

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                guard let name = name ?? hub.ownName, self.name != nil || !name.contains(":") else {
                    throw UserFacingError("you are not a local user of \(hub.tenant)", hint: "name a user")
                }
                let lines =
                    name == hub.ownName ? try await context.readPasswords(["Password", "One-time code"]) : ["", ""]
                do {
                    try await hub.accounts.removeSecondFactor(of: name, code: lines[1], current: lines[0])
                } catch let error as StatusError where error.reason == .notFound {
                    throw UserFacingError(
                        error.message, hint: "if the user is not in the tenant \(hub.tenant), pass --tenant")
                }
                let user = hub.key(User.self, name)
                context.report("configured", as: "has no second factor", user, User.definition, options.global.output)
            }
        }
    }
}
