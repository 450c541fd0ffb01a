import Accounts
import ArgumentParser
import CorbelAPI

/// `corbel session`: sign-ins to the console and with `corbel login`.
struct SessionCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "session", abstract: "List and end sessions of the console and of `corbel login`.",
        discussion: "  corbel session list", subcommands: [List.self, End.self])

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List your sessions.", discussion: "  corbel session list --all")

        @OptionGroup var options: AccountOptions

        @Flag(name: .customLong("all"), help: "List the sessions of all users of the tenant.")
        var isForAllUsers = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let sessions = isForAllUsers ? try await hub.list(Session.self) : try await hub.accounts.sessions()
                context.show(sessions, options.global.output, ["Name", "User", "Source", "Expires", "Last used"]) {
                    [$0.name, $0.user, $0.source, $0.expires?.rfc3339 ?? "", $0.lastUsed?.rfc3339 ?? "never"]
                }
            }
        }
    }

    struct End: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "End a session, at once.", discussion: "  corbel session end 9c2d41e07ab3")

        @Argument(help: "The session's name, as `corbel session list` shows it.")
        var name: String

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                try await hub.accounts.endSession(name)
                context.report("ended", hub.key(Session.self, name), Session.definition, options.global.output)
            }
        }
    }
}
