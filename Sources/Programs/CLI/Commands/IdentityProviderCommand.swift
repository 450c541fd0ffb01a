import Accounts
import ArgumentParser
import CorbelAPI
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel identity-provider`: the single sign-on of a tenant.
struct IdentityProviderCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "identity-provider", abstract: "Let the users of an OpenID Connect provider sign in to a tenant.",
        discussion: "  corbel identity-provider show", subcommands: [Show.self, Replace.self, Remove.self])

    struct Show: TerminalCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the tenant's provider.", discussion: "  corbel identity-provider show --tenant acme")

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                let header = ["Issuer", "Client", "Redirect URL"]
                context.show(try await hub.list(IdentityProvider.self), options.global.output, header) {
                    [$0.issuerURL, $0.clientID, $0.redirectURL]
                }
            }
        }
    }

    struct Replace: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "set", abstract: "Set the tenant's provider, in place of all earlier settings.",
            discussion: """
                Its users have no permissions until a role is granted to them or to a team of theirs.
                  corbel identity-provider set https://id.example.com --client-id corbel
                """)

        @Argument(help: ArgumentHelp("The provider's issuer, exactly as in its ID tokens.", valueName: "issuer-url"))
        var issuerURL: String

        @Option(name: .customLong("client-id"), help: ArgumentHelp("The hub's client there.", valueName: "id"))
        var clientID: String

        @Option(help: ArgumentHelp("The client's secret, if it has one.", valueName: "file"), completion: .file())
        var clientSecretFile: String?

        @Option(
            name: .customLong("redirect-url"),
            help: ArgumentHelp(
                "As registered with the provider. (default: the tenant's, at the kubeconfig's server)", valueName: "url"
            ))
        var redirectURL: String?

        @Option(help: ArgumentHelp("The claim that names the user.", valueName: "claim"))
        var usernameClaim = "sub"

        @Option(help: ArgumentHelp("The claim that names the user's groups.", valueName: "claim"))
        var groupsClaim: String?

        @Option(help: ArgumentHelp("A claim that ID tokens must have. May be repeated.", valueName: "claim=value"))
        var requiredClaim: [String] = []

        @Option(help: ArgumentHelp("A scope to request in addition to openid. May be repeated.", valueName: "scope"))
        var extraScope: [String] = []

        @Option(
            help: ArgumentHelp("The provider's CAs, as PEM. (default: the system's CAs)", valueName: "file"),
            completion: .file())
        var caFile: String?

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                var provider = try settings(for: hub)
                if let caFile { provider.caBundle = try await context.text(ofFile: caFile) }
                let secret = try await secret(in: provider.namespace, context)
                provider.secretName = secret?.name
                // The provider comes first, so that no Secret changes for one that is refused.
                let stored = try await store(provider, hub)
                if let secret {
                    _ = try await hub.client.apply(Unstructured(secret), by: ObjectApplier.fieldManager, force: true)
                }
                context.report("configured", stored, options.global.output)
            }
        }

        private func settings(for hub: TenantConnection) throws -> IdentityProvider {
            var provider = IdentityProvider(of: hub.tenant)
            provider.issuerURL = issuerURL
            provider.clientID = clientID
            provider.redirectURL = redirectURL ?? hub.server + IdentityProvider.callbackPath(of: hub.tenant)
            provider.usernameClaim = usernameClaim
            provider.groupsClaim = groupsClaim ?? ""
            provider.extraScopes = extraScope
            try provider.requireClaims(requiredClaim)
            return provider
        }

        private func secret(in namespace: String, _ context: CommandContext) async throws -> Secret? {
            guard let clientSecretFile else { return nil }
            let lines = try await context.text(ofFile: clientSecretFile).split(whereSeparator: \.isNewline)
            guard lines.count == 1 else {
                throw UserFacingError("--client-secret-file: \(clientSecretFile) must have exactly one line")
            }
            let entries = [IdentityProvider.secretEntry: String(lines[0])]
            return Secret(namespace: namespace, name: IdentityProvider.defaultSecretName, entries: entries)
        }

        private func store(_ provider: IdentityProvider, _ hub: TenantConnection) async throws -> IdentityProvider {
            guard var stored = try await hub.client.find(provider.key) else {
                return try await hub.client.create(provider, by: ObjectApplier.fieldManager)
            }
            stored.spec = provider.spec
            return try await hub.client.update(IdentityProvider(stored), by: ObjectApplier.fieldManager)
        }
    }

    struct Remove: TerminalCommand {
        static let configuration = CommandConfiguration(
            commandName: "delete", abstract: "Turn single sign-on off, which ends the sessions of its users.",
            discussion: "  corbel identity-provider delete")

        @OptionGroup var options: AccountOptions

        func run(in context: CommandContext) async throws -> Int32 {
            try await context.inTenant(options) { hub in
                // The Secret is deleted first, because the user's session may end with the provider.
                let secret = hub.key(Secret.self, IdentityProvider.defaultSecretName)
                if try await hub.client.exists(secret) { try await hub.client.delete(secret) }
                let key = IdentityProvider(of: hub.tenant).key
                try await hub.client.delete(key)
                context.report("deleted", key, IdentityProvider.definition, options.global.output)
            }
        }
    }
}
