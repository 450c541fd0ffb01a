import APIMachinery
import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import PKI
import Planning
import ResourceClient

/// The options of a new registration token.
struct TokenOptions: ParsableArguments, Sendable {
    private static let validities: ClosedRange<Duration> = .seconds(1)...(.seconds(3650 * 86_400))

    @Option(
        help: ArgumentHelp(
            "How long hosts can register with the token, such as 90m or 7d. (default: 24h, or 30d in an installer)",
            valueName: "duration"),
        transform: { try DurationArgument($0) })
    var ttl: DurationArgument?

    @Option(name: .customLong("max-uses"), help: "How many hosts can register with the token.")
    var maxUses = 1000

    @Flag(name: .customLong("no-approve"), help: "Require manual approval of the hosts that register with the token.")
    var needsApproval = false

    @Option(name: .customLong("label"), help: "A label for the hosts, as KEY=VALUE. May be repeated.")
    var labels: [String] = []

    @Option(help: ArgumentHelp("The only hosts that can register with the token.", valueName: "name,..."))
    var hosts: [String] = []

    @Option(help: ArgumentHelp("The cluster whose hosts and spares alone can register with it.", valueName: "name"))
    var cluster: String?

    func validate() throws {
        guard (1...1_000_000).contains(maxUses) else {
            throw ValidationError("--max-uses: \(maxUses) is not between 1 and 1000000")
        }
        guard hosts.isEmpty || cluster == nil else { throw ValidationError("pass either --hosts or --cluster") }
        for label in labels where !label.dropFirst().contains("=") {
            throw ValidationError("--label: \"\(label)\" is not KEY=VALUE")
        }
        if let problem = LabelSyntax.problems(of: JSONValue(hostLabels), at: "--label").first {
            throw ValidationError("\(problem)")
        }
        if let ttl, !Self.validities.contains(ttl.duration) {
            throw ValidationError("--ttl: \(ttl) is not between 1s and 3650d")
        }
    }

    /// Stores the token, and returns when it expires.
    ///
    /// - Parameter validity: The default of `--ttl`.
    func create(
        _ secret: RegistrationSecret, lasting validity: Duration, at connection: Connection, _ context: CommandContext
    ) async throws -> Timestamp {
        let expiry = context.time.now + (ttl?.duration ?? validity)
        var token = RegistrationToken(namespace: connection.namespace, name: secret.id)
        token.secretDigest = secret.secretDigest
        token.expires = expiry
        token.approves = !needsApproval
        token.maxUses = maxUses
        token.hostLabels = hostLabels
        // An empty name is refused by the hub. Dropping it would turn `--hosts "$UNSET"` into no limit at all.
        token.hostNames = hosts.flatMap { $0.split(separator: ",", omittingEmptySubsequences: false) }.map(String.init)
        token.clusterName = cluster
        _ = try await connection.client.create(token, by: ObjectApplier.fieldManager)
        if let cluster, try await !connection.client.exists(EdgeCluster.key(namespace: token.namespace, name: cluster))
        {
            context.progress.event("warning: the token admits no host until the cluster \(cluster) exists")
        }
        return expiry
    }

    private var hostLabels: [String: String] { labels.compactMap { try? KeyValueArgument($0) }.dictionary }
}
