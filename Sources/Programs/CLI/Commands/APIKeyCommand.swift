import Accounts
import ArgumentParser
import CorbelAPI

/// `corbel api-key`: bearer tokens of local users that can be revoked.
struct APIKeyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "api-key", abstract: "Manage API keys, with which programs act as a user.",
        discussion: """
              corbel api-key create --purpose "nightly export" --ttl 30d
              corbel api-key list
            """, subcommands: [Create.self, List.self, Revoke.self])

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create an API key, and print it.",
            discussion: """
                The key is printed only once: the hub stores only its digest. It is a bearer token for kubectl and \
                corbel, and a password for the registry.

                  corbel api-key create --purpose laptop
                  corbel api-key create --user ci --purpose pipeline --ttl 365d
                """)

        @OptionGroup var options: AccountOptions

        @Option(help: "The local user that the key acts as. (default: you)")
        var user: String?

        @Option(help: "What the key is used for.")
        var purpose: String?

        @Option(
            help: ArgumentHelp("How long the key is valid, at most 365d. (default: 90d)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var ttl = DurationArgument(APIKey.defaultValidity)

        func validate() throws {
            guard ttl.duration > .zero, ttl.duration <= APIKey.longestValidity else {
                throw ValidationError("--ttl: \(ttl) is not between 1s and 365d")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let key = try await hub.accounts.createAPIKey(for: user, purpose: purpose ?? "", validity: ttl.duration)
                context.progress.event("the key \(key.name) is shown only once; it expires at \(key.expires.rfc3339)")
                context.terminal.writeResult(options.global.output.render(key.json, text: key.token + "\n"))
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List your API keys.", discussion: "  corbel api-key list --all")

        @OptionGroup var options: AccountOptions

        @Flag(name: .customLong("all"), help: "List the keys of all users of the tenant.")
        var isForAllUsers = false

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let keys = isForAllUsers ? try await hub.list(APIKey.self) : try await hub.accounts.apiKeys()
                context.show(keys, options.global.output, ["Name", "User", "Purpose", "Expires", "Last used"]) {
                    [$0.name, $0.user, $0.purpose, $0.expires?.rfc3339 ?? "", $0.lastUsed?.rfc3339 ?? "never"]
                }
            }
        }
    }

    struct Revoke: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revoke an API key, at once.", discussion: "  corbel api-key revoke 3fa85f64b7c1")

        @Argument(help: "The key's name, as `corbel api-key list` shows it.")
        var name: String

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                try await hub.accounts.revokeAPIKey(name)
                context.report("revoked", hub.key(APIKey.self, name), APIKey.definition, options.global.output)
            }
        }
    }
}
