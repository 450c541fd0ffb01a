import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import ResourceClient
import Revisions

/// `corbel check`.
struct Check: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check the server, the fleet and the clusters, and suggest how to fix what is wrong.",
        discussion: """
            √ marks what is in order, ‼ what needs attention, and × what is wrong. The exit code is 1 if anything \
            is wrong.

              corbel check --pre         # does the fleet have what a new cluster needs?
              corbel check --pre site    # and what this cluster needs?
              corbel check               # the server and all clusters in the namespace
              corbel check -A            # the server and the whole fleet
              corbel check site -o json
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The cluster. (default: all clusters in the namespace)")
    var cluster: String?

    @Flag(help: "Check what a new cluster needs: hosts, profiles and packs.")
    var pre = false

    @Flag(name: [.customShort("A"), .long], help: "Check the clusters in all namespaces.")
    var allNamespaces = false

    func validate() throws {
        guard !allNamespaces || cluster == nil && !pre else {
            throw ValidationError("--all-namespaces: cannot be combined with --pre or the name of a cluster")
        }
    }

    func run(in context: CommandContext) async throws -> Int32 {
        let report = try await report(context)
        context.terminal.writeResult(options.output.render(report.json, text: report.text))
        return report.hasPassed ? 0 : 1
    }

    /// Treats an unreachable server as a result of the check, not as a failure of the command.
    private func report(_ context: CommandContext) async throws -> CheckReport {
        do {
            return try await context.connected(options) { connection in
                var groups = [try await server(connection, now: context.time.now)]
                groups +=
                    try await pre
                    ? fleet(connection, now: context.time.now) : clusters(connection, now: context.time.now)
                return CheckReport(groups: groups)
            }
        } catch let failure as CommandFailure where failure.isAboutConnection {
            let check = CheckResult.failure("the server answers", failure.message, hint: failure.hint)
            return CheckReport(groups: [CheckGroup(name: "server", checks: [check])])
        }
    }

    private func server(_ connection: Connection, now: Timestamp) async throws -> CheckGroup {
        let version = try await connection.client.document("/version")
        let readiness = try await connection.httpClient.send(
            HTTPRequest("GET", "\(connection.server)/readyz"), limit: 1 << 16)
        return CheckGroup(
            name: "server",
            checks: [
                ServerChecks.reachable(connection.server, version: version),
                ServerChecks.ready(readiness),
                ServerChecks.certificate(until: connection.certificateExpiry, now: now),
                ServerChecks.kinds(try await connection.client.discover()),
            ])
    }

    private func fleet(_ connection: Connection, now: Timestamp) async throws -> [CheckGroup] {
        let (client, namespace) = (connection.client, connection.namespace)
        let profiles = try await client.list(ClusterProfile.self, namespace: namespace)
        let packs = try await client.list(Pack.self, namespace: namespace)
        let hosts = try await client.list(EdgeHost.self, namespace: namespace)
        return [
            CheckGroup(name: "hosts", checks: FleetChecks.hosts(hosts)),
            CheckGroup(name: "profiles", checks: FleetChecks.profiles(profiles, packs: packs)),
        ] + (try await intent(connection, hosts: hosts, now: now))
    }

    private func intent(_ connection: Connection, hosts: [EdgeHost], now: Timestamp) async throws -> [CheckGroup] {
        guard let cluster else { return [] }
        let survey = try await PlanSurvey(connection.client, namespaces: [connection.namespace], applied: [])
        guard let found = survey.clusters.first(where: { $0.name == cluster }) else {
            throw CommandFailure.noCluster(cluster, in: connection.namespace)
        }
        let basis = try await survey.basis(of: found)
        var checks = IntentChecks(basis: basis, hosts: hosts)
        // If the intent does not resolve to a revision, another check reports that.
        if var plan = try? basis.plan() {
            var images = ImageSizes(connection)
            plan.lacksImage = try await images.isMissing(of: plan.revision)
            checks.missingImage = basis.preflight(of: plan, now: now).findings.first { $0.reason == "ImageMissing" }
        }
        return [checks.group]
    }

    private func clusters(_ connection: Connection, now: Timestamp) async throws -> [CheckGroup] {
        let (client, namespace) = (connection.client, allNamespaces ? nil : connection.namespace)
        let hosts = Dictionary(grouping: try await client.list(EdgeHost.self, namespace: namespace), by: \.namespace)
        let all = try await client.list(EdgeCluster.self, namespace: namespace)
        let wanted = all.filter { cluster == nil || $0.name == cluster }
        if let cluster, wanted.isEmpty { throw CommandFailure.noCluster(cluster, in: connection.namespace) }
        let groups = wanted.map { ClusterChecks(cluster: $0, hosts: hosts[$0.namespace] ?? [], now: now).group }
        guard cluster == nil else { return groups }
        return [CheckGroup(name: "clusters", checks: [FleetChecks.clusters(all.count, in: namespace)])] + groups
    }
}
