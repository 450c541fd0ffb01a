import ArgumentParser
import Planning

/// `corbel kubeconfig`.
struct SiteKubeconfig: TerminalCommand {
    static let configuration = CommandConfiguration(
        commandName: "kubeconfig",
        abstract: "Request a kubeconfig for the API server of a site, and print it.",
        discussion: """
            The hub stores no credentials for sites. This command generates a key, which stays on this machine. \
            The site signs a short-lived certificate for it, and the hub only relays the request and the certificate.

              corbel kubeconfig site --out site.kubeconfig
              corbel kubeconfig site --role view --ttl 1h > site.kubeconfig
              kubectl --kubeconfig site.kubeconfig get nodes
            """)

    @OptionGroup var options: GlobalOptions
    @OptionGroup var access: SiteAccessOptions

    func run(in context: CommandContext) async throws -> Int32 {
        try await context.connected(options) { connection in
            let cluster = try await access.edgeCluster(connection)
            let issued = try await access.kubeconfig(for: cluster, connection, context)
            try await access.show(issued, options.output, context)
        }
        return 0
    }
}
