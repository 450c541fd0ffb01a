import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Operations
import ResourceClient
import YAML

/// The arguments of the commands that request access to a site.
struct SiteAccessOptions: ParsableArguments, Sendable {
    /// The permissions that the kubeconfig grants at the site.
    enum Role: String, ExpressibleByArgument, CaseIterable, Sendable {
        case admin, view

        var siteRole: CertificateSigningRequest.SiteRole {
            switch self {
            case .admin: .admin
            case .view: .view
            }
        }
    }

    private static let defaultValidity = Duration.seconds(8 * 3600)
    private static let validities: ClosedRange<Duration> = .seconds(600)...(.seconds(86_400))

    @Argument(help: "The cluster.", completion: .clusters)
    var cluster: String

    @Option(help: "The role at the site: admin has full access, and view reads workloads, nodes and logs.")
    var role = Role.admin

    @Option(
        help: ArgumentHelp("How long the kubeconfig is valid, from 10m to 1d. (default: 8h)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var ttl = DurationArgument(Self.defaultValidity)

    @Option(
        help: ArgumentHelp("How long to wait for the site, such as 90s or 10m. (default: 2m)", valueName: "duration"),
        transform: { try DurationArgument($0) })
    var timeout = DurationArgument(.seconds(120))

    @Option(
        help: ArgumentHelp(
            "Write the kubeconfig to a file that only you can read, instead of printing it.", valueName: "file"),
        completion: .file())
    var out: String?

    func validate() throws {
        guard Self.validities.contains(ttl.duration) else {
            throw ValidationError("--ttl: \(ttl) is not between 10m and 1d")
        }
    }

    /// Whether the role or the validity differs from its default.
    var shapesCertificate: Bool { role != .admin || ttl.duration != Self.defaultValidity }

    /// Returns the cluster that the arguments name.
    func edgeCluster(_ connection: Connection) async throws -> EdgeCluster {
        EdgeCluster(try await connection.client.get(EdgeCluster.key(namespace: connection.namespace, name: cluster)))
    }

    /// Requests a certificate from the site, and returns a kubeconfig with it.
    func kubeconfig(
        for edgeCluster: EdgeCluster, _ connection: Connection, _ context: CommandContext
    ) async throws -> IssuedKubeconfig {
        let request = try AccessRequest(
            cluster: edgeCluster, user: try await connection.client.userName(), role: role.siteRole,
            validity: ttl.duration)
        return try await context.kubeconfig(for: request, connection.client, timeout: timeout.duration)
    }

    /// Prints the kubeconfig, or writes it to the file that the arguments name.
    func show(_ issued: IssuedKubeconfig, _ output: OutputFormat, _ context: CommandContext) async throws {
        context.progress.event("the certificate for \(issued.user) expires at \(issued.expires)")
        let details: JSONValue = ["server": .string(issued.file.server), "expires": .string(issued.expires.rfc3339)]
        try await show(issued.file.json, details: details, output, context)
    }

    /// - Parameter details: Further fields of the JSON output.
    func show(_ file: JSONValue, details: JSONValue, _ output: OutputFormat, _ context: CommandContext) async throws {
        let text = file.yamlText
        if let out {
            try await context.files.writeDurably(context.absolute(out), Array(text.utf8), mode: 0o600)
            context.progress.event("written to \(out)")
        }
        var json = details
        (json["cluster"], json["kubeconfig"]) = (.string(cluster), .string(text))
        context.terminal.writeResult(output.render(json, text: out == nil ? text : ""))
    }
}
