import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import HostRegistration
import PKI
import Planning
import ResourceClient

/// `corbel token`: bearer tokens for users, and registration tokens for hosts.
struct Token: ParsableCommand {
    static let configuration = CommandConfiguration(
        abstract: "Print a bearer token for a user, or manage the tokens that hosts register with.",
        discussion: """
            On the hub's machine, print a bearer token for the administrator or another \
            user, valid for an hour.

              corbel token issue --data-dir /var/lib/corbel
              corbel token issue --data-dir /var/lib/corbel --user ada --group team

            Manage the tokens that hosts register with.

              corbel token create --ttl 24h --max-uses 3
              corbel token list
              corbel token revoke abc123
            """,
        subcommands: [Issue.self, Create.self, List.self, Revoke.self], defaultSubcommand: Issue.self)

    struct Issue: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print a short-lived bearer token for the administrator or another user.",
            discussion: """
                The token is signed with the key in DIR/pki/tokens.key, and stored nowhere. It cannot be revoked, but \
                it expires. To invalidate all tokens, run `corbel hub rotate-keys`. \
                What users other than the administrator can do depends on their roles.

                  corbel token issue --data-dir /var/lib/corbel --ttl 10m
                  corbel token issue --data-dir /var/lib/corbel --user ada --group team
                  kubectl config set-credentials ada --token TOKEN
                """)

        @OptionGroup var bearer: BearerOptions

        @Option(name: [.short, .long], help: "The output format.")
        var output = OutputFormat.table

        func run(in context: CommandContext) async throws -> Int32 {
            let token = try await bearer.token(in: context)
            let json: JSONValue = ["token": .string(token.text), "expires": .string(token.expires.rfc3339)]
            context.terminal.writeResult(output.render(json, text: token.text + "\n"))
            return 0
        }
    }

    struct Create: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Create a token that hosts can register with, and print it.",
            discussion: """
                The token is printed only once: the hub stores only its digest. Without --hosts or --cluster, it does \
                not approve a host that a cluster already names: that host waits for `corbel host approve`.

                  corbel token create
                  corbel token create --cluster shop-1
                  corbel token create --ttl 1h --no-approve --label region=north
                """)

        @OptionGroup var options: GlobalOptions
        @OptionGroup var token: TokenOptions

        func run(in context: CommandContext) async throws -> Int32 {
            let secret = RegistrationSecret(from: context.random)
            return try await context.connected(options) { connection in
                let expiry = try await token.create(secret, lasting: .seconds(86_400), at: connection, context)
                let json: JSONValue = [
                    "name": .string(secret.id), "namespace": .string(connection.namespace),
                    "token": .string(secret.text), "expires": .string(expiry.rfc3339),
                ]
                context.progress.event("the token is shown only once; it expires at \(expiry.rfc3339)")
                if let fingerprint = try? CertificateInfo(pem: PEM(text: await connection.hubCA())).fingerprint {
                    context.progress.event("to pair a host in its local UI, the CA fingerprint is \(fingerprint)")
                }
                context.terminal.writeResult(options.output.render(json, text: secret.text + "\n"))
                return 0
            }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the tokens that hosts can register with.", discussion: "  corbel token list -o wide")

        @OptionGroup var options: ListingOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.list(RegistrationToken.groupKind, "registration tokens", options)
        }
    }

    struct Revoke: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Revoke a token. Hosts that have registered with it are not affected.",
            discussion: "  corbel token revoke abc123")

        @OptionGroup var options: GlobalOptions

        @Argument(help: "The token's name: the part before its dot.")
        var name: String

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.connected(options) { connection in
                // Accept the whole token too: its first part is the name.
                let id = String(name.prefix { $0 != "." })
                let key = RegistrationToken.key(namespace: connection.namespace, name: id)
                let token = try await connection.client.amend(key) { token in
                    RegistrationToken(token).isRevoked ? nil : RegistrationToken.mergePatch { $0.isRevoked = true }
                }
                context.report("revoked", RegistrationToken(token), options.output)
                return 0
            }
        }
    }
}
