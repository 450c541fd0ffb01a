import Administration
import ArgumentParser
import CorbelAPI
import Effects
import KubeClient
import Planning
import Reports
import ResourceClient

/// `corbel cluster check`.
struct Check: TerminalCommand {
    static let configuration = CommandConfiguration(
        abstract: "Check the server, the fleet and the clusters, and suggest how to fix what is wrong.",
        discussion: """
            √ marks a passed check, ‼ a warning, and × a failure. The exit code is 1 if any check fails.

              corbel cluster check --pre         # the prerequisites of any new cluster
              corbel cluster check --pre site    # and the spec of this cluster
              corbel cluster check               # the server and the project's clusters
              corbel cluster check -A            # the server and the whole fleet
              corbel cluster check site -o json
            """)

    @OptionGroup var options: GlobalOptions

    @Argument(help: "The cluster. (default: all clusters in the namespace)", completion: .clusters)
    var cluster: String?

    @Flag(help: "Check the prerequisites of a new cluster: hosts, profiles and packs.")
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
                let (now, namespace) = (context.time.now, connection.namespace)
                let server = try await server(connection, now: now)
                let checker = FleetChecker(client: connection.client, now: now)
                let fleet =
                    try await pre
                    ? connection.planning.prerequisites(ofCluster: cluster, in: namespace)
                    : checker.clusters(named: cluster, in: allNamespaces ? nil : namespace)
                return CheckReport(groups: [server] + fleet + (try await lostContent(connection)))
            }
        } catch let failure as UserFacingError where failure.isAboutConnection {
            let check = CheckResult.failure("the server responds", failure.message, hint: failure.hint)
            return CheckReport(groups: [CheckGroup(name: "server", checks: [check])])
        }
    }

    /// Returns a group if the hub reports lost content.
    private func lostContent(_ connection: Connection) async throws -> [CheckGroup] {
        let lost: [LostContent]
        do {
            lost = try await connection.administration.lostContent(in: allNamespaces ? nil : connection.namespace)
        } catch let error as StatusError {
            // A site has no registry, and a user may be allowed to see clusters but not to pull.
            if [.forbidden, .notFound].contains(error.reason) { return [] }
            let check = CheckResult.warning("the registry has all content", error.message, hint: "see the hub's log")
            return [CheckGroup(name: "content", checks: [check])]
        }
        let checks = lost.filter { cluster == nil || $0.cluster == nil || $0.cluster == cluster }.map { item in
            let result = item.isImage ? CheckResult.warning : CheckResult.failure
            return result(
                "\(item.user) in \(item.project) has its content", "the hub lacks \(item.content)", item.remedy)
        }
        return checks.isEmpty ? [] : [CheckGroup(name: "content", checks: checks)]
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
            ] + (await warnings(connection)))
    }

    private func warnings(_ connection: Connection) async -> [CheckResult] {
        // A site has no such status, and only system administrators may read that of a hub.
        guard let warnings = try? await connection.administration.status().warnings else { return [] }
        var checks: [CheckResult] = []
        if let problem = warnings["controllers"] {
            checks.append(.warning("the hub runs its controllers", problem, hint: "restart the hub without the option"))
        }
        if allNamespaces, let problem = warnings["backups"] {
            let hint = "see `corbel hub backups` and `corbel help hub backup-policy`"
            checks.append(.warning("the hub is backed up", problem, hint: hint))
        }
        return checks
    }
}
