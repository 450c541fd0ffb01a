import ArgumentParser
import CorbelAPI
import Operations
import Planning

/// `corbel cluster kubeconfig`.
struct SiteKubeconfig: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig",
        abstract: "Request a kubeconfig for the API server of a site, and print it.",
        discussion: """
            The hub stores no credentials for sites. This command generates a key, which stays on this machine. \
            The site signs a short-lived certificate for it, and the hub only relays the request and the certificate.

            With --oidc, the kubeconfig has no credentials, and you can give it to anyone. Its users sign in at the \
            identity provider that clientConfig names in the Kubernetes layer, with the kubectl plugin oidc-login.
              corbel cluster kubeconfig site --out site.kubeconfig
              corbel cluster kubeconfig site --role view --ttl 1h > site.kubeconfig
              kubectl --kubeconfig site.kubeconfig get nodes
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var access: SiteAccessOptions

    @Flag(help: "Sign in with OpenID Connect instead of a certificate.")
    var oidc = false

    func validate() throws {
        guard !oidc || !access.shapesCertificate else {
            throw ValidationError("--oidc: cannot be combined with --role or --ttl, which are for a certificate")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let cluster = try await access.edgeCluster(connection)
            if oidc {
                let file = try await connection.client.oidcKubeconfig(of: cluster)
                return try await access.show(file, details: [:], options.output, context)
            }
            let issued = try await access.kubeconfig(for: cluster, connection, context)
            try await access.show(issued, options.output, context)
        }
        return 0
    }
}
