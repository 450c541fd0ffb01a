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
            Without a subcommand, on the hub's machine: print a bearer token for the administrator or another \
            user, valid for an hour.

              corbel token --data-dir /var/lib/corbel
              corbel token --data-dir /var/lib/corbel --user ada --group team

            With a subcommand: manage the tokens that hosts register with.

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
                it expires. To invalidate all tokens, remove the key and restart the hub, which then generates a \
                new one. What users other than the administrator can do depends on their roles.

                  corbel token --data-dir /var/lib/corbel --ttl 10m
                  corbel token --data-dir /var/lib/corbel --user ada --group team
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
                The token is printed only once: the hub stores only its digest.

                  corbel token create
                  corbel token create --ttl 1h --no-approve --label region=north
                """)

        private static let validities: ClosedRange<Duration> = .seconds(1)...(.seconds(3650 * 86_400))

        @OptionGroup var options: GlobalOptions

        @Option(
            help: ArgumentHelp(
                "How long hosts can register with it, such as 90m or 7d. (default: 24h)", valueName: "duration"),
            transform: { try DurationArgument($0) })
        var ttl = DurationArgument(.seconds(86_400))

        @Option(name: .customLong("max-uses"), help: "How many hosts can register with it.")
        var maxUses = 1000

        @Flag(name: .customLong("no-approve"), help: "Require manual approval of the hosts that register with it.")
        var needsApproval = false

        @Option(name: .customLong("label"), help: "A label for the hosts, as KEY=VALUE. May be repeated.")
        var labels: [String] = []

        func validate() throws {
            guard (1...1_000_000).contains(maxUses) else {
                throw ValidationError("--max-uses: \(maxUses) is not between 1 and 1000000")
            }
            for label in labels where !label.dropFirst().contains("=") {
                throw ValidationError("--label: \"\(label)\" is not KEY=VALUE")
            }
            if let problem = LabelSyntax.problems(of: JSONValue(hostLabels), at: "--label").first {
                throw ValidationError("\(problem)")
            }
            guard Self.validities.contains(ttl.duration) else {
                throw ValidationError("--ttl: \(ttl) is not between 1s and 3650d")
            }
        }

        func run(in context: CommandContext) async throws -> Int32 {
            let secret = RegistrationSecret(from: context.random)
            return try await context.connected(options) { connection in
                let expiry = context.time.now + ttl.duration
                var token = RegistrationToken(namespace: connection.namespace, name: secret.id)
                token.secretDigest = secret.secretDigest
                token.expires = expiry
                token.approves = !needsApproval
                token.maxUses = maxUses
                token.hostLabels = hostLabels
                let created = try await connection.client.create(token, by: ObjectApplier.fieldManager)
                let json: JSONValue = [
                    "name": .string(created.name), "namespace": .string(created.namespace),
                    "token": .string(secret.text), "expires": .string(expiry.rfc3339),
                ]
                context.progress.event("the token is shown only once; it expires at \(expiry.rfc3339)")
                if let fingerprint = try? await caFingerprint(of: connection) {
                    context.progress.event("to pair a host in its local UI, the CA fingerprint is \(fingerprint)")
                }
                context.terminal.writeResult(options.output.render(json, text: secret.text + "\n"))
                return 0
            }
        }

        private func caFingerprint(of connection: Connection) async throws -> String {
            let request = HTTPRequest("GET", connection.server + CAHandler.path)
            let json = try JSONValue(parsing: try await connection.httpClient.send(request, limit: 64 << 10).body)
            return try CertificateInfo(pem: PEM(text: json["ca"]?.stringValue ?? "")).fingerprint
        }

        private var hostLabels: [String: String] {
            let pairs = labels.map {
                $0.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            }
            return Dictionary(pairs.map { ($0[0], $0[1]) }) { $1 }
        }
    }

    struct List: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "List the tokens that hosts can register with.", discussion: "  corbel token list -o wide")

        @OptionGroup var options: GlobalOptions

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
                context.terminal.writeResult(
                    options.output.render(
                        token.withoutManagedFields, text: "registrationtoken.corbel.dev/\(id) revoked\n"))
                return 0
            }
        }
    }
}
